import 'dart:async';
import 'dart:collection';
import 'dart:convert';
import 'dart:io' as io;

import 'package:madang/madang.dart';
import 'package:madang/src/platform/mqtt.dart';
import 'package:madang/src/platform/platform.dart';

final tests = <(String, FutureOr<void> Function())>[];

void test(String name, FutureOr<void> Function() body) => tests.add((name, body));

/// Compares two values as JSON, in which the order of fields does not count.
void expect(Object? got, Object? want, [String where = '']) {
  Object? sort(Object? _, Object? value) => value is Map<String, Object?> ? SplayTreeMap.of(value) : value;
  final [a, b] = [
    for (final value in [got, want]) jsonEncode(jsonDecode(jsonEncode(value), reviver: sort)),
  ];
  if (a != b) throw StateError('$where\n  got  $a\n  want $b');
}

Future<String> codeOf(Future<Object?> work) =>
    work.then((_) => 'none').onError<ChatException>((error, _) => error.code.name);

final Uri testdata = io.Platform.script.resolve('../../../testdata/');

String readText(String path) => io.File.fromUri(testdata.resolve(path)).readAsStringSync();

/// Reads recorded JSON without casts.
extension type Json(Object? value) {
  Json.parse(String text) : value = jsonDecode(text);

  Json operator [](String key) => Json(value is Map ? fields[key] : null);
  Map<String, Json> get fields => value as Map<String, Json>;
  List<Json> get items => value as List<Json>;
  String get text => value as String;
  int? get number => value as int?;
}

Duration elapsed = Duration.zero;

/// Has the timers of the test. Clearing them kills the app.
final timers = <FakeTimer>[];

class FakeTimer implements Timer {
  FakeTimer(Duration delay, this.action) : due = elapsed + (delay.isNegative ? Duration.zero : delay) {
    timers.insert(timers.lastIndexWhere((other) => other.due <= due) + 1, this);
  }

  final Duration due;
  final void Function() action;

  @override
  bool get isActive => timers.contains(this);

  @override
  int get tick => 0;

  @override
  void cancel() => timers.remove(this);
}

/// Runs a test with fake timers. An uncaught error fails it, and so does a wait that nothing can end.
Future<void> simulate(FutureOr<void> Function() body) async {
  timers.clear();
  elapsed = Duration.zero;
  var isDone = false;
  AsyncError? failure;
  final specification = ZoneSpecification(
    createTimer: (_, _, zone, delay, action) => FakeTimer(delay, zone.bindCallbackGuarded(action)),
    handleUncaughtError: (_, _, _, error, stack) => failure ??= AsyncError(error, stack),
  );
  unawaited(runZoned(() => Future.sync(body).then((_) => isDone = true), zoneSpecification: specification));
  while (true) {
    await Future<void>.delayed(Duration.zero); // All microtasks run first.
    if (failure case AsyncError(:final error, :final stackTrace)) Error.throwWithStackTrace(error, stackTrace);
    if (isDone) return;
    if (timers.isEmpty || elapsed.inDays > 10) throw StateError('The test waits for ever.');
    final timer = timers.removeAt(0);
    elapsed = timer.due;
    timer.action();
  }
}

/// Lets the time pass, and then everything run that is due.
Future<void> wait([num seconds = 0]) async {
  await Future<void>.delayed(Duration(milliseconds: (seconds * 1000).round()));
  while (timers.any((timer) => timer.due <= elapsed)) {
    await Future<void>.delayed(Duration.zero);
  }
}

abstract class FakePlatform extends Platform {
  @override
  int get now => 1800000000000 + elapsed.inMilliseconds;

  @override
  Duration get uptime => elapsed;

  @override
  Duration random(Duration limit) => limit;
}

class FakeSocket implements Socket {
  FakeSocket(this.url, this.onPacket, [this.onAbort]);

  final String url;
  final int openedAt = elapsed.inMilliseconds;
  final void Function()? onAbort;
  final _packets = StreamController<List<ServerPacket>>();
  void Function(FakeSocket, ClientPacket) onPacket;
  bool isDead = false;

  @override
  Stream<List<ServerPacket>> get packets => _packets.stream;

  @override
  void send(ClientPacket packet) => isDead ? null : onPacket(this, packet);

  @override
  Future<void> close({required bool flush}) async {
    if (!flush && !isDead) onAbort?.call();
    drop();
  }

  void deliver([ServerPacket? packet]) => isDead ? null : _packets.add([?packet]);
  void publish(String topic, Object? payload) =>
      deliver(Publish(topic, payload is String ? payload : jsonEncode(payload)));

  void drop() {
    isDead = true;
    _packets.close();
  }
}

class FailingStore extends MemoryStore {
  int? changesLeft;

  Future<bool> contains(String text) async => (await Future.wait((await keys()).map(read))).join().contains(text);

  @override
  Future<void> write(String key, String value) async => super.write(_count(key), value);

  @override
  Future<void> delete(String key) async => super.delete(_count(key));

  String _count(String key) {
    if (changesLeft == 0) throw const io.FileSystemException('The disk is full.');
    if (changesLeft case final left?) changesLeft = left - 1;
    return key;
  }
}

Future<bool> failsOnDisk(Future<void> work) => work.then((_) => false).onError<io.FileSystemException>((_, _) => true);
