// Kills and a full disk.
import 'dart:io';

import 'package:madang/api.dart';
import 'package:madang/src/api/json.dart';
import 'package:madang/src/storage/saved_list.dart';
import 'package:madang/src/storage/store.dart';
import 'package:madang/src/support/async.dart';
import 'package:madang/src/support/collections.dart';

import 'simulation.dart';
import 'world.dart';

void storeTests() {
  for (var changes = 0; changes <= 5; changes++) {
    test('a kill leaves the old list or the new one: $changes', () async {
      const old = [10, 20, 30], next = [20, 31, 40];
      final store = FailingStore();
      SavedList<int> open() => SavedList(Storage(store, Lock()), 'list', read<int>);
      final (list, reopened) = (open(), open());
      Future<void> save(List<int> items) => list.save(items.groupBy((item) => '${item ~/ 10}'), items);
      await save(old);
      store.changesLeft = changes;
      expect(await failsOnDisk(save(next)), changes < 5);
      store.changesLeft = null;
      await reopened.open(await store.keys());
      expect(reopened.header, changes < 3 ? old : next);
      expect(await reopened.load(), reopened.header);
      expect((await store.keys()).length, 4);
    });
  }

  for (var changes = 1; changes <= 10; changes++) {
    test('the next start finishes a killed logout: $changes', () async {
      final world = World();
      await world.leaveUnsent('private');
      world.store.changesLeft = changes;
      await failsOnDisk(world.chat.logOut());
      world.store.changesLeft = null;
      await world.launch();
      expect(world.status, 'loggedOut');
      expect(await world.store.contains('private'), false);
      expect(world.node.secrets.last, 'auth/logout');
    });
  }

  Future<World> guestAfterUser() async {
    final world = World();
    await world.leaveUnsent('private');
    await world.chat.logInAsGuest();
    await world.launch();
    expect([world.chat.isGuest.value, world.status, world.chat.unsentCount.value], [true, 'online', 0]);
    return world;
  }

  test('a guest neither sends nor deletes the outbox of a user', () async {
    final world = await guestAfterUser();
    await world.chat.pause();
    await (await world.chat.openRoom('r')).send('of the guest');
    await world.logIn();
    await world.launch();
    expect(world.node.stored, ['private']);
    expect(await world.store.contains('of the guest'), false);
  });

  for (var changes = 1; changes <= 10; changes++) {
    test('the logout of a guest deletes the data of the former user, also after a kill: $changes', () async {
      final world = await guestAfterUser();
      world.store.changesLeft = changes;
      await failsOnDisk(world.chat.logOut());
      world.store.changesLeft = null;
      await world.launch();
      expect([world.status, await world.store.contains('private')], ['loggedOut', false]);
    });
  }

  test('a full disk refuses a message', () async {
    final world = World();
    final room = await world.logIn();
    world.store.changesLeft = 0;
    expect(await failsOnDisk(room.send('one')), true);
    await wait(5);
    expect(world.chat.lastError.value is FileSystemException, true);
    world.store.changesLeft = null;
    await room.send('two');
    expect(world.node.stored, ['two']);
  });

  test('a saved message expires by the clock of the node', () async {
    final world = World()..clockError = 9 * 3600000;
    final entry = Entry(
      data: 'brief',
      from: const Sender(user: 'bob'),
      seq: 1,
      ts: world.now - world.clockError,
      type: 'text',
      ttl: 60,
    );
    world.results['history'] = (_) => Page(head: 1, messages: [entry]);
    await world.logIn();
    await wait(2);
    world.node.isDown = true;
    await world.launch();
    await wait(57);
    expect(await world.store.contains('brief'), true);
    await wait(2);
    expect(await world.store.contains('brief'), false);
  });
}
