<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{1} - %msg%n%ex{6}</pattern></encoder>
  </appender>
  <logger name="org.apache.ratis" level="ERROR"/>
  <!-- Tests feed it undecodable entries by the hundred. -->
  <logger name="io.rafttsdb.raft.apply.CommandApplier" level="OFF"/>
  <root level="WARN"><appender-ref ref="OUT"/></root>
</configuration>
