/** Objects in S3. Only this package uses the AWS SDK, which the test kit does not have. */
@NullMarked
package io.rafttsdb.node.bucket;

import org.jspecify.annotations.NullMarked;
