<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.rafttsdb</groupId>
    <artifactId>raft-tsdb</artifactId>
    <version>0.3.0</version>
  </parent>
  <artifactId>tsdb-storage</artifactId>
  <description>The storage engine of one shard. Knows no Raft, no network, no clock, no config library.</description>

  <properties>
    <!-- Tests that look for interleavings take long and run by themselves: mvn -Pconcurrency -pl tsdb-storage verify -->
    <tests.only></tests.only>
    <tests.without>concurrency</tests.without>
  </properties>

  <dependencies>
    <dependency>
      <groupId>com.google.re2j</groupId>
      <artifactId>re2j</artifactId>
    </dependency>
    <dependency>
      <groupId>com.fasterxml.jackson.core</groupId>
      <artifactId>jackson-core</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
    <dependency>
      <groupId>org.jetbrains.lincheck</groupId>
      <artifactId>lincheck</artifactId>
      <version>3.7</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-surefire-plugin</artifactId>
        <configuration>
          <groups>${tests.only}</groups>
          <excludedGroups>${tests.without}</excludedGroups>
        </configuration>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <profile>
      <id>concurrency</id>
      <properties>
        <tests.only>concurrency</tests.only>
        <tests.without></tests.without>
        <!-- Lincheck rewrites classes, and so does JaCoCo. -->
        <jacoco.skip>true</jacoco.skip>
        <argLine>-XX:+EnableDynamicAgentLoading --add-opens java.base/jdk.internal.misc=ALL-UNNAMED --add-exports java.base/jdk.internal.util=ALL-UNNAMED</argLine>
      </properties>
    </profile>
  </profiles>
</project>
