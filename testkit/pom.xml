<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>io.rafttsdb</groupId>
    <artifactId>raft-tsdb</artifactId>
    <version>0.5.0</version>
  </parent>
  <artifactId>testkit</artifactId>
  <name>raft-tsdb test kit</name>
  <description>For the tests of applications: a cluster of one node in their own process.</description>

  <properties>
    <applications.skip>false</applications.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.rafttsdb</groupId>
      <artifactId>client</artifactId>
    </dependency>
    <dependency>
      <groupId>io.rafttsdb</groupId>
      <artifactId>node</artifactId>
    </dependency>
    <!-- Who writes tests has it, in a version of their own. -->
    <dependency>
      <groupId>org.junit.jupiter</groupId>
      <artifactId>junit-jupiter-api</artifactId>
      <version>${junit.version}</version>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>ch.qos.logback</groupId>
      <artifactId>logback-classic</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.rafttsdb</groupId>
      <artifactId>test-support</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>com.github.siom79.japicmp</groupId>
        <artifactId>japicmp-maven-plugin</artifactId>
      </plugin>
    </plugins>
  </build>

  <profiles>
    <!-- An application has libraries of its own versions, above all Netty. So the node is in the
         installed jar, with its libraries under names of their own. -->
    <profile>
      <id>applications</id>
      <build>
        <plugins>
          <plugin>
            <groupId>org.apache.maven.plugins</groupId>
            <artifactId>maven-shade-plugin</artifactId>
            <executions>
              <execution>
                <id>node</id>
                <phase>package</phase>
                <goals>
                  <goal>shade</goal>
                </goals>
                <configuration>
                  <promoteTransitiveDependencies>true</promoteTransitiveDependencies>
                  <dependencyReducedPomLocation>${project.build.directory}/dependency-reduced-pom.xml</dependencyReducedPomLocation>
                  <artifactSet>
                    <includes>
                      <include>io.rafttsdb:node</include>
                      <include>io.rafttsdb:promql</include>
                      <include>io.rafttsdb:protocol</include>
                      <include>io.rafttsdb:raft-statemachine</include>
                      <include>io.rafttsdb:tsdb-storage</include>
                      <include>com.google.protobuf:*</include>
                      <include>com.google.re2j:*</include>
                      <include>com.nimbusds:nimbus-jose-jwt</include>
                      <include>com.typesafe:config</include>
                      <include>commons-io:commons-io</include>
                      <include>io.dropwizard.metrics:*</include>
                      <include>io.netty:*</include>
                    </includes>
                  </artifactSet>
                  <relocations>
                    <relocation>
                      <pattern>com.google.protobuf</pattern>
                      <shadedPattern>io.rafttsdb.testkit.protobuf</shadedPattern>
                    </relocation>
                    <relocation>
                      <pattern>com.google.re2j</pattern>
                      <shadedPattern>io.rafttsdb.testkit.re2j</shadedPattern>
                    </relocation>
                    <relocation>
                      <pattern>com.nimbusds</pattern>
                      <shadedPattern>io.rafttsdb.testkit.nimbusds</shadedPattern>
                    </relocation>
                    <relocation>
                      <pattern>com.typesafe.config</pattern>
                      <shadedPattern>io.rafttsdb.testkit.config</shadedPattern>
                    </relocation>
                    <relocation>
                      <pattern>com.codahale.metrics</pattern>
                      <shadedPattern>io.rafttsdb.testkit.metrics</shadedPattern>
                    </relocation>
                    <relocation>
                      <pattern>io.netty</pattern>
                      <shadedPattern>io.rafttsdb.testkit.netty</shadedPattern>
                    </relocation>
                    <relocation>
                      <pattern>org.apache.commons.io</pattern>
                      <shadedPattern>io.rafttsdb.testkit.commonsio</shadedPattern>
                    </relocation>
                  </relocations>
                  <filters>
                    <filter>
                      <artifact>*:*</artifact>
                      <excludes>
                        <exclude>META-INF/MANIFEST.MF</exclude>
                        <exclude>META-INF/io.netty.versions.properties</exclude>
                        <exclude>META-INF/maven/**</exclude>
                        <exclude>META-INF/native-image/**</exclude>
                        <exclude>META-INF/proguard/**</exclude>
                        <exclude>META-INF/versions/*/module-info.class</exclude>
                        <exclude>google/protobuf/*.proto</exclude>
                        <exclude>module-info.class</exclude>
                      </excludes>
                    </filter>
                  </filters>
                  <transformers>
                    <transformer implementation="org.apache.maven.plugins.shade.resource.ServicesResourceTransformer"/>
                    <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                      <resource>META-INF/licenses/LIBRARIES.txt</resource>
                      <file>${project.basedir}/../deploy/package/licenses/LIBRARIES.txt</file>
                    </transformer>
                    <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                      <resource>META-INF/licenses/Apache-2.0.txt</resource>
                      <file>${project.basedir}/../deploy/package/licenses/Apache-2.0.txt</file>
                    </transformer>
                    <transformer implementation="org.apache.maven.plugins.shade.resource.IncludeResourceTransformer">
                      <resource>META-INF/licenses/BSD-3-Clause.txt</resource>
                      <file>${project.basedir}/../deploy/package/licenses/BSD-3-Clause.txt</file>
                    </transformer>
                  </transformers>
                </configuration>
              </execution>
            </executions>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
