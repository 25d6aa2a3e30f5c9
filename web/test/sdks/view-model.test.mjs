// A new project outside the checkout builds the view model that the SDK's page links to, and runs its unit test without a node.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { pathOf } from '../ride/riders.mjs'
import { blocksOfPage, newDirectory, newProject, sdk } from './app.mjs'

const read = (path) => readFileSync(pathOf(path), 'utf8')
const inToolchain = (command) => [pathOf('scripts/toolchain.sh'), sdk, ...command.split(' ')]

// The SDK's own tests use no package for tests, so these three functions stand for package:test.
const dartTestFunctions = `
final tests = <Future<void> Function()>[];
void test(String name, Future<void> Function() body) => tests.add(body);
void expect(Object? got, Object? want) { if ('$got' != '$want') throw StateError('got $got, want $want'); }
Future<void> wait() => Future.delayed(Duration.zero);
`
const dartMain = `
import 'messenger_model.dart';
import 'simulation.dart';
Future<void> main() async {
  messengerModelTests();
  for (final body in tests) await body();
  print('\${tests.length} tests have passed');
}
`

function kotlinPom() {
  const own = read('sdk/kotlin/pom.xml')
  const forTests = own.match(/<dependency>(?:(?!<dependency>).)*?<scope>test<\/scope>\s*<\/dependency>/gs).join('')
  const [surefire] = /<plugin>\s*<artifactId>maven-surefire-plugin.*?<\/plugin>/s.exec(own)
  return read('examples/kotlin/pom.xml')
    .replace('</dependencies>', `${forTests}</dependencies>`)
    .replace('<plugins>', `<testSourceDirectory>src/test/kotlin</testSourceDirectory><plugins>${surefire}`)
    .replace('<goal>compile</goal>', '<goal>compile</goal><goal>test-compile</goal>')
}

const projects = {
  kotlin: () => ({
    model: ['src/main/kotlin/Messenger.kt', 'sdk/kotlin/src/test/kotlin/messenger/Messenger.kt'],
    files: { 'pom.xml': kotlinPom(), 'src/test/kotlin/MessengerTest.kt': read('sdk/kotlin/src/test/kotlin/messenger/MessengerTest.kt') },
    command: ['mvn', '--batch-mode', '-Dktlint.skip', 'test'],
    passed: /Tests run: [1-9]\d*, Failures: 0, Errors: 0/,
  }),
  swift: () => ({
    model: ['Tests/Hello/Model.swift', 'sdk/swift/Tests/MadangTests/Messenger/MessengerModel.swift'],
    files: {
      'Package.swift': blocksOfPage()[0].replace('executableTarget', 'testTarget'),
      'Tests/Hello/ModelTests.swift': read('sdk/swift/Tests/MadangTests/Messenger/MessengerModelTests.swift'),
    },
    command: inToolchain('swift test --disable-swift-testing -Xlinker --allow-shlib-undefined'),
    passed: /Executed [1-9]\d* tests?, with 0 failures/,
  }),
  dart: () => ({
    model: ['example/messenger_model.dart', 'sdk/dart/example/messenger_model.dart'],
    files: {
      'pubspec.yaml': blocksOfPage()[0],
      'test/messenger_model.dart': read('sdk/dart/test/messenger_model.dart'),
      'test/simulation.dart': dartTestFunctions,
      'test/all.dart': dartMain,
    },
    command: inToolchain('dart --suppress-analytics run test/all.dart'),
    passed: /[1-9]\d* tests have passed/,
  }),
}

test("a messenger's view model has at most 60 lines, and its unit test passes in a new project", () => {
  const { model: [name, source], files, command: [command, ...args], passed } = projects[sdk]()
  const model = read(source)
  assert.ok(model.trimEnd().split('\n').length <= 60, 'the view model has more than 60 lines')
  const cwd = newProject({ ...files, [name]: model })
  assert.match(execFileSync(command, args, { cwd, env: { ...process.env, PUB_CACHE: newDirectory() }, encoding: 'utf8' }), passed)
})
