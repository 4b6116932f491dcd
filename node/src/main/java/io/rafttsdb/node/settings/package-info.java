/** The cluster's settings: their table, and the route that shows and changes them. */
@NullMarked
package io.rafttsdb.node.settings;

import org.jspecify.annotations.NullMarked;
