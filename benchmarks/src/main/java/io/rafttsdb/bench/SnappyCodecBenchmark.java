package io.rafttsdb.bench;

import io.airlift.compress.v3.snappy.SnappyJavaCompressor;
import io.airlift.compress.v3.snappy.SnappyJavaDecompressor;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.Snappy;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/** Time per sample of a remote write request, for our Snappy and aircompressor's in Java. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@OperationsPerInvocation(CodecRequests.SERIES)
@Fork(
    value = 1,
    jvmArgsAppend = {"-Xms512m", "-Xmx512m"})
@Warmup(iterations = 2, time = 1)
@Measurement(iterations = 4, time = 400, timeUnit = TimeUnit.MILLISECONDS)
public class SnappyCodecBenchmark {

  private final byte[] plain = CodecRequests.remoteWrite1();
  private final byte[] compressed = CodecRequests.compressed(plain);
  private final Snappy snappy = new Snappy();
  private final SnappyJavaCompressor compressor = new SnappyJavaCompressor();
  private final SnappyJavaDecompressor decompressor = new SnappyJavaDecompressor();
  private final byte[] buffer = new byte[compressor.maxCompressedLength(plain.length)];

  @Benchmark
  public byte[] compressByHand() {
    return snappy.compress(plain, plain.length);
  }

  @Benchmark
  public byte[] compressByLibrary() {
    return Arrays.copyOf(
        buffer, compressor.compress(plain, 0, plain.length, buffer, 0, buffer.length));
  }

  @Benchmark
  public int decompressByHand() throws MalformedMessage {
    return Snappy.decompress(compressed, buffer);
  }

  @Benchmark
  public int decompressByLibrary() {
    return decompressor.decompress(compressed, 0, compressed.length, buffer, 0, buffer.length);
  }
}
