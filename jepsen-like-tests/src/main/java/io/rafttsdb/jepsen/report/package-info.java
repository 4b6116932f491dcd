/** Renders each {@link RunResult}: an HTML page, charts and a JSON summary. */
@NullMarked
package io.rafttsdb.jepsen.report;

import org.jspecify.annotations.NullMarked;
