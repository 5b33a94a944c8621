<?xml version="1.0" encoding="UTF-8"?>
<!--
  The jars of an HBase server before 2.5, which is built for Hadoop 2 and Java 8.
  The sandbox fetches them with tools/sandbox/jars.sh.

  -Dhbase.version=…            the release
  -Dhbase.endpoint.version=…   the release of hbase-endpoint
  -Pendpoint                   adds hbase-endpoint; HBase 1 has its classes in hbase-server
-->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>htable.sandbox</groupId>
  <artifactId>hbase-old-runtime</artifactId>
  <version>1</version>
  <packaging>pom</packaging>

  <properties>
    <hbase.version>2.4.9</hbase.version>
    <hbase.endpoint.version>${hbase.version}</hbase.endpoint.version>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.apache.hbase</groupId>
      <artifactId>hbase-server</artifactId>
      <version>${hbase.version}</version>
      <exclusions>
        <exclusion>
          <!-- Only the web pages need it, and its version range makes Maven look for snapshots. -->
          <groupId>org.glassfish</groupId>
          <artifactId>javax.el</artifactId>
        </exclusion>
        <exclusion>
          <!-- This is tools.jar, which the Java that runs Maven does not have. -->
          <groupId>jdk.tools</groupId>
          <artifactId>jdk.tools</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
  </dependencies>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>3.11.0</version>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>

  <profiles>
    <profile>
      <id>endpoint</id>
      <dependencies>
        <dependency>
          <groupId>org.apache.hbase</groupId>
          <artifactId>hbase-endpoint</artifactId>
          <version>${hbase.endpoint.version}</version>
          <exclusions>
            <exclusion>
              <!-- Its dependencies could bring in jars of another release. -->
              <groupId>*</groupId>
              <artifactId>*</artifactId>
            </exclusion>
          </exclusions>
        </dependency>
      </dependencies>
    </profile>
  </profiles>
</project>
