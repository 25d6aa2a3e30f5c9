<?xml version="1.0" encoding="UTF-8"?>
<!-- Compiles the classes of the sample. build.sh calls it, and makes the APK. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>madang.example</groupId>
  <artifactId>android-sample</artifactId>
  <version>0</version>

  <properties>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
    <kotlin.version>2.2.21</kotlin.version>
    <kotlin.compiler.daemon>false</kotlin.compiler.daemon>
    <maven.compiler.source>8</maven.compiler.source>
    <maven.compiler.target>8</maven.compiler.target>
    <android.version>15-robolectric-14663667-2</android.version>
  </properties>

  <dependencies>
    <dependency>
      <groupId>chat.madang</groupId>
      <artifactId>madang-kotlin</artifactId>
      <version>0.8.0</version>
    </dependency>
    <dependency>
      <groupId>org.jetbrains.kotlinx</groupId>
      <artifactId>kotlinx-coroutines-android</artifactId>
      <version>1.11.0</version>
    </dependency>
    <!-- It stands in for android.jar of Google's SDK. -->
    <dependency>
      <groupId>org.robolectric</groupId>
      <artifactId>android-all</artifactId>
      <version>${android.version}</version>
      <scope>provided</scope>
    </dependency>
  </dependencies>

  <build>
    <sourceDirectory>target/generated</sourceDirectory> <!-- R.java -->
    <plugins>
      <plugin>
        <groupId>org.jetbrains.kotlin</groupId>
        <artifactId>kotlin-maven-plugin</artifactId>
        <version>${kotlin.version}</version>
        <configuration>
          <jvmTarget>1.8</jvmTarget>
          <!-- android-all marks findViewById as nullable, which android.jar does not. -->
          <args><arg>-Werror</arg><arg>-Xnullability-annotations=@android.annotation:ignore</arg></args>
          <sourceDirs><dir>src/main/kotlin</dir><dir>target/generated</dir></sourceDirs>
        </configuration>
        <executions>
          <execution><goals><goal>compile</goal></goals></execution>
        </executions>
      </plugin>
      <!-- Fails if the code uses a class or method that Android 7 lacks. -->
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>animal-sniffer-maven-plugin</artifactId>
        <version>1.29.1</version>
        <configuration>
          <signature>
            <groupId>net.sf.androidscents.signature</groupId>
            <artifactId>android-api-level-24</artifactId>
            <version>7.0_r2</version>
          </signature>
          <excludeDependencies><dependency>org.robolectric:android-all</dependency></excludeDependencies>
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
            <id>tools</id>
            <phase>process-classes</phase>
            <goals><goal>copy</goal></goals>
            <configuration>
              <outputDirectory>target/tools</outputDirectory>
              <stripVersion>true</stripVersion>
              <artifactItems>
                <item><groupId>com.android.tools</groupId><artifactId>r8</artifactId><version>9.6.3</version></item>
                <item><groupId>org.robolectric</groupId><artifactId>android-all</artifactId></item>
              </artifactItems>
            </configuration>
          </execution>
          <execution>
            <phase>process-classes</phase>
            <goals><goal>copy-dependencies</goal></goals>
            <configuration><outputDirectory>target/lib</outputDirectory><includeScope>runtime</includeScope></configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
