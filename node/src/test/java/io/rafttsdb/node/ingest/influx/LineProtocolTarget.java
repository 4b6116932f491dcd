package io.rafttsdb.node.ingest.influx;

import io.rafttsdb.fuzz.FuzzTarget;
import io.rafttsdb.node.ingest.CheckedWrite;
import io.rafttsdb.node.ingest.RepeatedTexts;
import io.rafttsdb.node.ingest.influx.LineParser.Precision;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.List;

/** InfluxDB's line protocol, into {@link CheckedWrite}. */
public final class LineProtocolTarget implements FuzzTarget {

  private static final List<Precision> PRECISIONS = List.of(Precision.values());

  @Override
  public boolean run(byte[] input) throws Exception {
    boolean _ = run(input, PRECISIONS.get(input.length % PRECISIONS.size()), "base");
    return run(input, Precision.UNSPECIFIED, "");
  }

  private static boolean run(byte[] input, Precision precision, String database) throws Exception {
    Destination destination = new Destination(database, "", "", "bucket");
    return RepeatedTexts.check(
        input,
        (text, cache, messages, refusals) ->
            new PointWriter(
                    messages, destination, precision, NOW_MS, cache, RequestBudget.UNLIMITED)
                .write(text, refusals));
  }

  @Override
  public List<byte[]> seeds() {
    return FuzzTarget.texts(
        "cpu,host=a,dc=b user=1.5,idle=-1e3 1699999999000000000\ncpu up=true,n=12i,m=3u\n",
        "\uFEFF# a comment\r\n\r\nc\\ p\\,u,ho\\=st=a\\ b,db=é va\\ lue=1 1699999999\r\n",
        "log,__replica__=a,cluster=c text=\"a, b=\\\"c\\\"\nd\",number=\"12.5\" 1699999999000");
  }

  @Override
  public List<String> dictionary() {
    return FuzzTarget.words(
        "\\, \\= \\\" =\" FALSE 1e999 -9223372036854775808 __replica__ db bucket \\\\");
  }
}
