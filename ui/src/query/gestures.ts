/** Choosing a time in a graph: drag to zoom in, double click to zoom out, drag the time axis (or with Shift) to move. */
import type uPlot from "uplot";

export interface Zoom {
  span(from: number, to: number): void;
  wider(): void;
}

const spanOf = ({ scales }: uPlot): [number, number] => [scales.x.min!, scales.x.max!];

/** Makes the range longer by a factor, and keeps one time in its place. */
export function zoomAround(plot: uPlot, at: number, factor: number, zoom: Zoom): void {
  const [from, to] = spanOf(plot);
  zoom.span(at - (at - from) * factor, at + (to - at) * factor);
}

export function gestures(zoom: Zoom): uPlot.Plugin {
  let turns = 0;
  let wheelEnd = 0;

  /** Ctrl and the wheel zoom around the pointer; the wheel alone scrolls the page. */
  const turned = (plot: uPlot, event: WheelEvent) => {
    if (!(event.ctrlKey || event.metaKey)) return;
    event.preventDefault();
    turns += Math.sign(event.deltaY);
    const at = plot.posToVal(event.clientX - plot.over.getBoundingClientRect().left, "x");
    clearTimeout(wheelEnd);
    wheelEnd = window.setTimeout(() => {
      zoomAround(plot, at, 1.5 ** turns, zoom);
      turns = 0;
    }, 150);
  };

  return {
    hooks: {
      init: (plot) => {
        plot.over.addEventListener("dblclick", () => zoom.wider());
        plot.root.addEventListener("mousedown", (event) => grasped(plot, event, zoom), { capture: true });
        plot.root.addEventListener("wheel", (event) => turned(plot, event), { passive: false });
      },
      setSelect: (plot) => {
        const { left, width } = plot.select;
        if (width < 4) return;
        plot.setSelect({ left: 0, top: 0, width: 0, height: 0 }, false);
        zoom.span(plot.posToVal(left, "x"), plot.posToVal(left + width, "x"));
      },
    },
  };
}

/** The time axis, or with Shift the graph itself, is drawn along. */
function grasped(plot: uPlot, event: MouseEvent, zoom: Zoom): void {
  const isAxis = (event.target as Element).classList.contains("u-axis");
  if (event.button !== 0 || !(event.shiftKey || isAxis)) return;
  event.stopPropagation();
  event.preventDefault();
  const [from, to] = spanOf(plot);
  const perPixel = (to - from) / plot.over.clientWidth;
  const canvas = plot.ctx.canvas;
  const moved = (at: MouseEvent) => at.clientX - event.clientX;
  const move = (at: MouseEvent) => {
    canvas.style.transform = `translateX(${moved(at)}px)`;
  };
  const drop = (at: MouseEvent) => {
    removeEventListener("mousemove", move);
    removeEventListener("mouseup", drop);
    canvas.style.transform = "";
    const by = moved(at) * perPixel;
    if (Math.abs(moved(at)) > 3) zoom.span(from - by, to - by);
  };
  addEventListener("mousemove", move);
  addEventListener("mouseup", drop);
}
