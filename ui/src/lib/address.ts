/** The address names a view after its `#`, and after a slash what the view shows, such as a metric. */
export function addressed(): { view: string; detail: string | undefined } {
  const [view, detail] = location.hash.slice(1).split("/");
  try {
    return { view, detail: detail ? decodeURIComponent(detail) : undefined };
  } catch {
    return { view, detail }; // a link that was cut short
  }
}
