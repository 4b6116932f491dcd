/**
 * Regular expressions on top of RE2/J: their limits ({@link RegexLimits}), and faster ways to match
 * common forms ({@link LiteralRegex}, {@link RegexAlternatives}, {@link WildcardRegex}).
 */
@NullMarked
package io.rafttsdb.storage.regex;

import org.jspecify.annotations.NullMarked;
