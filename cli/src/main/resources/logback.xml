<?xml version="1.0" encoding="UTF-8"?>
<!-- Plain lines on the standard output, which the service manager or the demo puts into a file.
     RAFT_TSDB_LOG_LEVEL sets the level of this program's own lines, and RAFT_TSDB_LOG_FORMAT=json
     makes each an object. -->
<configuration scan="false">
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>

  <!-- Ratis repeats some failures with every retry: no more lines a logger than these. -->
  <turboFilter class="io.rafttsdb.cli.LogThrottle">
    <prefix>org.apache.ratis</prefix>
    <lines>20</lines>
    <seconds>10</seconds>
  </turboFilter>

  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder class="io.rafttsdb.cli.LogLines">
      <format>${RAFT_TSDB_LOG_FORMAT:-text}</format>
      <frames>30</frames>
      <pattern>%d{"yyyy-MM-dd'T'HH:mm:ss.SSSXXX"} %-5level %replace(%logger{0}){'[$].*', ''}: %replace(%X{shard}){'.+', 'shard $0: '}%msg%n%ex{30}</pattern>
    </encoder>
  </appender>

  <logger name="io.rafttsdb" level="${RAFT_TSDB_LOG_LEVEL:-INFO}"/>
  <!-- Commands report failures themselves, and their standard output may be data such as CSV. -->
  <logger name="io.rafttsdb.client" level="ERROR"/>
  <logger name="org.apache.ratis" level="WARN"/>
  <!-- These tell at WARN what every start and every lost connection brings. -->
  <logger name="org.apache.ratis.grpc" level="ERROR"/>
  <logger name="org.apache.ratis.util" level="ERROR"/>
  <logger name="org.apache.ratis.thirdparty" level="ERROR"/>
  <!-- Warns on a machine with only a loopback interface; Netty's random fallback is harmless. -->
  <logger name="io.netty.util.internal.MacAddressUtil" level="ERROR"/>

  <root level="WARN">
    <appender-ref ref="console"/>
  </root>
</configuration>
