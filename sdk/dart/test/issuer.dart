// Token callbacks that are slow, fail or never return.
import 'dart:async';
import 'dart:typed_data';

import 'simulation.dart';
import 'world.dart';

Future<String> slow([int seconds = 35]) => Future.delayed(Duration(seconds: seconds), () => 'late');
Future<String> hang() => Completer<String>().future;

/// Restarts an app with an unsent message. Its callback gets the number of the call, from 1.
Future<World> relaunch(Future<String> Function(int call) callback) async {
  final world = World()..issuer = () async => 'first';
  await world.launch();
  await world.chat.logInWithIssuer();
  await world.chat.pause();
  await (await world.chat.openRoom('r')).send('of Ann');
  var calls = 0;
  world
    ..node.secrets.clear()
    ..issuer = () => callback(++calls);
  await world.launch();
  return world;
}

void issuerTests() {
  for (final (name, seconds, callback) in <(String, int, Future<String> Function(int))>[
    ('takes 35 s', 35, (_) => slow()),
    ('takes 100 s', 100, (_) => slow(100)),
    ('refuses a second call', 35, (call) => call == 1 ? slow() : throw StateError('busy')),
    ('hangs once', 30, (call) => call == 1 ? hang() : slow(0)),
    ('hangs for minutes', 151, (call) => call <= 5 ? hang() : slow(0)),
  ]) {
    test('a token callback connects if it $name', () async {
      final world = await relaunch(callback);
      await wait(seconds - 1);
      expect(world.status, 'offline');
      await wait(1);
      expect(world.node.stored, ['of Ann']);
    });
  }

  for (final (callback, code, seconds) in [(slow, 'none', 35), (hang, 'offline', 120)]) {
    test('a login calls its token callback once, and waits for $seconds s', () async {
      var calls = 0;
      final world = World()..issuer = () => ++calls == 1 ? callback() : slow(0);
      await world.launch();
      expect(await codeOf(world.chat.logInWithIssuer()), code);
      expect(elapsed.inSeconds, seconds);
    });
  }

  for (final action in ['close', 'logOut', 'logIn']) {
    test('a late token does nothing after $action', () async {
      final world = await relaunch((_) => slow(60));
      await wait(32);
      if (action == 'close') await world.chat.close();
      if (action == 'logOut') await world.chat.logOut();
      if (action == 'logIn') await world.chat.logIn(world.user = 'bob', 'x');
      await wait(200);
      expect(world.node.secrets.where((each) => each == 'CONNECT').length, action == 'logIn' ? 1 : 0);
      expect(world.node.stored, <String>[]);
      expect(await world.store.contains('"late"'), false);
    });
  }

  test('a logout ends a login that waits for its token', () async {
    final world = World()..issuer = slow;
    await world.launch();
    final code = codeOf(world.chat.logInWithIssuer());
    await wait(32);
    await world.chat.logOut();
    await wait(200);
    expect(await code, 'offline');
    expect(world.status, 'loggedOut');
    expect(world.node.secrets, <String>[]);
  });

  test('an upload waits for a slow token callback', () async {
    final world = await relaunch((_) => slow());
    await wait(35);
    await world.chat.pause();
    await wait(7200);
    expect((await (await world.chat.openRoom('r')).uploadBytes(Uint8List(0), name: 'empty')).id, 'f');
  });
}
