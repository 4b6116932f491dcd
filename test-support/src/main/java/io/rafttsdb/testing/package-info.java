/** What the tests of all modules share. CONTRIBUTING.md explains the suites and the seeds. */
@NullMarked
package io.rafttsdb.testing;

import org.jspecify.annotations.NullMarked;
