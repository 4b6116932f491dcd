import io.rafttsdb.client.*;
import java.net.URI;
import java.time.Instant;
import java.util.List;

public class RoomTemperature {
  public static void main(String[] arguments) throws Exception {
    var options = ClientOptions.of(List.of(URI.create("http://127.0.0.1:9090")));
    try (var client = new RaftTsdbClient(options); var writer = new SampleWriter(client, WriterOptions.DEFAULT)) {
      writer.write(Series.of("room_celsius", "room", "b"), Sample.of(System.currentTimeMillis(), 21.5));
      writer.flush();
      if (writer.refused() + writer.unknown() > 0) { // write() returns each sample's outcome, and the log has the reason
        throw new IllegalStateException(writer.refused() + " samples were refused, " + writer.unknown() + " may be lost");
      }
      System.out.println(client.query("room_celsius", Instant.now(), ReadOptions.DEFAULT).onlyValue());
    }
  }
}
