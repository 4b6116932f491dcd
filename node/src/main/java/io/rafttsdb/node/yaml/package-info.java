/**
 * Reads YAML as Prometheus does, for rule files and relabeling. Begin at {@link
 * io.rafttsdb.node.yaml.YamlTree}.
 */
@NullMarked
package io.rafttsdb.node.yaml;

import org.jspecify.annotations.NullMarked;
