package io.rafttsdb.node.usage;

import com.fasterxml.jackson.annotation.JsonProperty;

/** When something was last read, and by what. */
public record LastRead(long timeMs, Reader by) {

  public enum Reader {
    /** Any client's request, also federation, remote read and a lookup of labels. */
    @JsonProperty("query")
    QUERY,
    @JsonProperty("rule")
    RULE
  }

  public LastRead orLater(LastRead other) {
    return other.timeMs >= timeMs ? other : this;
  }
}
