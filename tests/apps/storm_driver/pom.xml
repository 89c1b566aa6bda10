<?xml version="1.0" encoding="UTF-8"?>
<!-- The jars of Storm. secured.py fetches them. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>pando.test</groupId>
  <artifactId>storm-jars</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.apache.storm</groupId>
      <artifactId>storm-server</artifactId>
      <version>3.2.0</version>
    </dependency>
  </dependencies>
</project>
