<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>madang.example</groupId>
  <artifactId>robolectric</artifactId>
  <version>0</version>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <kotlin.version>2.2.21</kotlin.version>
    <kotlin.compiler.daemon>false</kotlin.compiler.daemon>
    <android.version>15-robolectric-14663667-2</android.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>chat.madang</groupId>
      <artifactId>madang-kotlin</artifactId>
      <version>0.8.0</version>
    </dependency>
    <!-- The classes of examples/android, from make apk. -->
    <dependency>
      <groupId>madang.example</groupId>
      <artifactId>android-sample</artifactId>
      <version>0</version>
      <scope>system</scope>
      <systemPath>${project.basedir}/../../../examples/android/target/classes.jar</systemPath>
    </dependency>
    <dependency>
      <groupId>org.jetbrains.kotlinx</groupId>
      <artifactId>kotlinx-coroutines-android</artifactId>
      <version>1.11.0</version>
    </dependency>
    <dependency>
      <groupId>junit</groupId>
      <artifactId>junit</artifactId>
      <version>4.13.2</version>
      <scope>test</scope>
    </dependency>
    <!-- It needs two libraries of androidx.test. If your mirror lacks them, add Google's repository to settings.xml. -->
    <dependency>
      <groupId>org.robolectric</groupId>
      <artifactId>robolectric</artifactId>
      <version>4.18.1</version>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>org.robolectric</groupId>
      <artifactId>android-all</artifactId>
      <version>${android.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <testSourceDirectory>src/test/kotlin</testSourceDirectory>
    <plugins>
      <plugin>
        <groupId>org.jetbrains.kotlin</groupId>
        <artifactId>kotlin-maven-plugin</artifactId>
        <version>${kotlin.version}</version>
        <configuration>
          <jvmTarget>1.8</jvmTarget>
          <!-- android-all marks findViewById as nullable, which android.jar does not. -->
          <args><arg>-Werror</arg><arg>-Xnullability-annotations=@android.annotation:ignore</arg></args>
        </configuration>
        <executions>
          <execution><goals><goal>test-compile</goal></goals></execution>
        </executions>
      </plugin>
      <plugin>
        <groupId>com.github.gantsign.maven</groupId>
        <artifactId>ktlint-maven-plugin</artifactId>
        <version>3.7.1</version>
        <!-- It lints the sample too, which saves a start of Maven. -->
        <configuration>
          <sourceRoots><root>${project.basedir}/../../../examples/android/src/main/kotlin</root></sourceRoots>
        </configuration>
        <executions>
          <execution><phase>process-classes</phase><goals><goal>check</goal></goals></execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.11.0</version>
        <executions>
          <execution>
            <id>android</id>
            <goals><goal>copy</goal></goals>
            <configuration><artifact>org.robolectric:android-all-instrumented:${android.version}-i7</artifact></configuration>
          </execution>
        </executions>
      </plugin>
      <!-- Maven puts no Android archive on the class path. -->
      <plugin>
        <artifactId>maven-antrun-plugin</artifactId>
        <version>3.2.0</version>
        <configuration>
          <target>
            <unzip src="${androidx.test:monitor:aar}" dest="target/monitor"/>
            <unzip src="${androidx.test.espresso:espresso-idling-resource:aar}" dest="target/idling"/>
          </target>
        </configuration>
        <executions>
          <execution><phase>process-test-resources</phase><goals><goal>run</goal></goals></execution>
        </executions>
      </plugin>
      <plugin>
        <artifactId>maven-surefire-plugin</artifactId>
        <version>3.7.0</version>
        <configuration>
          <failIfNoTests>true</failIfNoTests>
          <argLine>-XX:TieredStopAtLevel=1 --add-opens=java.base/java.io=ALL-UNNAMED</argLine>
          <additionalClasspathElements>
            <element>target/monitor/classes.jar</element>
            <element>target/idling/classes.jar</element>
          </additionalClasspathElements>
          <systemPropertyVariables>
            <robolectric.offline>true</robolectric.offline>
            <robolectric.dependency.dir>target/dependency</robolectric.dependency.dir>
          </systemPropertyVariables>
        </configuration>
      </plugin>
    </plugins>
  </build>
</project>
