// Dead links, busy nodes, failover and copies of a cluster.
import 'package:madang/api.dart';
import 'package:madang/madang.dart';
import 'package:madang/src/platform/mqtt.dart';

import 'simulation.dart';
import 'world.dart';

void networkTests() {
  for (final (action, tenths) in [('read', 175), ('resume', 25), ('send', 35)]) {
    test('a dead connection is replaced: $action', () async {
      final world = World();
      final room = await world.logIn();
      world.socket.isDead = true;
      if (action == 'resume') world.chat.resume();
      if (action == 'send') await room.send('hello');
      await wait(20);
      expect(world.socket.openedAt ~/ 100, tenths);
      expect(world.node.stored, [if (action == 'send') 'hello']);
    });
  }

  for (final (resumes, pause) in [(false, 8000), (true, 500)]) {
    test('an unanswered ping skips the jitter of a large node: $resumes', () async {
      final world = World();
      world.node.refusal = Outcome()..user.addAll({'lineage': world.node.lineage, 'reconnect_jitter': '8000'});
      await world.logIn();
      world.socket.isDead = true;
      if (resumes) world.chat.resume();
      await wait();
      world.socket.drop();
      await wait(10);
      expect(world.socket.openedAt, pause);
    });
  }

  test('arriving bytes keep a connection', () async {
    final world = World();
    await world.logIn();
    var pings = 0;
    world.socket.onPacket = (_, packet) => pings += packet is Ping ? 1 : 0;
    for (var second = 0; second < 130; second++) {
      world.socket.deliver();
      await wait(1);
    }
    expect(world.sockets.length, 1);
    expect(pings, 6);
  });

  test('a call without a reply fails', () async {
    final world = World()..results['room.join'] = (_) => null;
    await world.logIn();
    expect(await codeOf(world.chat.call(Call.roomJoin(room: 'r'))), 'offline');
    expect(elapsed.inSeconds, 45);
    expect(world.sockets.length, 1);
  });

  test('a busy node gets its pause despite resumes', () async {
    final world = World()..node.refusal = (Outcome(0x89)..reasonString = 'too many clients; try again in 5s');
    await (await world.logIn()).send('hello');
    for (var second = 0; second < 80; second++) {
      await wait(1);
      world.chat.resume();
    }
    expect(world.chat.isBusy.value, true);
    world.node.refusal = null;
    await world.chat.isBusy.firstWhere((isBusy) => !isBusy);
    expect([for (final socket in world.sockets) socket.openedAt ~/ 1000], [0, 10, 20, 30, 40, 53, 74, 109]);
    expect(world.node.stored, ['hello']);
  });

  test('a message shortens the back-off', () async {
    final world = World();
    final room = await world.logIn();
    world
      ..node.isDown = true
      ..socket.drop();
    await wait(32);
    world.node.isDown = false;
    await room.send('hello');
    await wait(5);
    expect(world.node.stored, ['hello']);
  });

  for (final (url, lineage, isUsed) in [
    ('https://b', 'original', true),
    ('https://b', 'copy', false),
    ('https://b', '', false),
    ('http://b', 'original', false),
  ]) {
    test('a learned address gets a token only with TLS and the lineage: $url $lineage', () async {
      final other = FakeNode()..lineage = lineage;
      final world = World()..nodes[url] = other;
      await world.logIn();
      world.node.isDown = true;
      await world.launch(hoursLater: 2);
      await wait(60);
      expect(other.secrets.join(' '), isUsed ? 'auth/renew CONNECT' : '');
    });
  }

  test('a node that is behind is left only for a better one', () async {
    final other = FakeNode()..refusal = Outcome(0x9C);
    final world = World()..nodes['https://b'] = other;
    await world.logIn();
    world
      ..node.isBehind = true
      ..socket.publish('chat/me/node', {'behind': true});
    await wait(100);
    expect(world.chat.isBehind.value, true);
    expect(world.sockets.first.isDead, false);
    other.refusal = null;
    await wait(33);
    expect(world.sockets.singleWhere((socket) => !socket.isDead).url, 'https://b');
    expect(world.chat.isBehind.value, false);
  });

  test('a moved namespace keeps login and outbox', () async {
    final (world, other) = (World(), FakeNode());
    await world.leaveUnsent('one');
    world.nodes['https://b'] = other;
    world.node.refusal = Outcome(0x9D)..serverReference = 'wss://b/mqtt';
    world.chat.resume();
    await wait(1);
    expect(other.stored, ['one']);
  });

  test('a copy gets nothing of the outbox', () async {
    final (world, copy) = (World(), FakeNode()..lineage = 'copy');
    await world.leaveUnsent('one');
    world.nodes['https://a'] = copy;
    await world.launch();
    await wait(1);
    expect(world.status, 'loggedOut');
    await (await world.logIn()).send('two');
    await wait();
    world.nodes['https://a'] = world.node;
    await world.launch();
    await wait(1);
    world.node.problems['auth/login'] = [const Problem(status: 401, code: 'unauthenticated')];
    expect(await codeOf(world.logIn()), 'unauthenticated');
    expect(world.status, 'loggedOut');
    await world.logIn();
    expect(copy.stored, ['two']);
    expect(world.node.stored, ['one']);
  });

  for (final listsOld in [false, true]) {
    test('a new address gets the login only beside the old one: $listsOld', () async {
      final (world, moved) = (World(), FakeNode());
      await world.leaveUnsent('one');
      world.nodes['https://new'] = moved;
      await world.launch(at: ['https://new', if (listsOld) 'https://a']);
      if (world.status == 'loggedOut') await world.logIn();
      expect(moved.secrets, [if (!listsOld) 'auth/login', 'CONNECT']);
      expect(moved.stored, ['one']);
    });
  }

  test('a revoked login without a refresh token loses its data', () async {
    final world = World()..renewal = null;
    await world.leaveUnsent('private');
    world.node.refusal = Outcome(0x86);
    world.node.problems['whoami'] = [const Problem(status: 401, code: 'unauthenticated', revoked: true)];
    await world.launch();
    expect(world.status, 'loggedOut');
    expect(await world.store.contains('private'), false);
  });

  test('a fault of the node does not close a room', () async {
    final world = World()..node.problems['history'] = [const Problem(status: 500, code: 'internal')];
    final room = await world.logIn();
    expect(room.isCurrent.value, false);
    await wait(30);
    expect(room.isCurrent.value, true);
    expect(room.error.value, null);
  });

  test('a listener of the rooms can set the read mark', () async {
    const entry = Entry(
      seq: 1,
      type: 'text',
      from: Sender(user: 'bob'),
    );
    final world = World()..rooms = const [ListedRoom(room: 'r', unread: 1, last: LastMessage(seq: 1))];
    world.results['history'] = (_) => const Page(head: 1, messages: [entry]);
    final room = await world.logIn();
    final counts = <int?>[];
    world.chat.rooms.take(10).listen((rooms) {
      counts.add(rooms.single.unread);
      room.markRead(room.messages.value.last);
    });
    await wait();
    expect(counts, [1, 0]);
  });

  test('a late count makes no read message unread again', () async {
    final world = World();
    (await world.logIn()).markRead(const Message('', Entry(seq: 2)));
    world.socket.publish('chat/me/rooms', const ListedRoom(room: 'r', unread: 3, last: LastMessage(seq: 3)));
    await wait();
    expect(world.chat.rooms.value.single.unread, 1);
  });

  test('a waiting call ends with its user', () async {
    final world = World()..node.refusal = Outcome(0x88);
    await (await world.logIn()).send('of Ann');
    final code = codeOf(world.chat.call(Call.roomJoin(room: 'r')));
    await wait(1);
    world
      ..user = 'bob'
      ..node.refusal = null;
    await world.logIn();
    expect(await code, 'unauthenticated');
    expect(world.node.stored, <String>[]);
    expect(await world.store.contains('of Ann'), false);
  });

  test('a logout without a network is sent later', () async {
    final world = World();
    await world.logIn();
    world.node.isDown = true;
    await world.chat.logOut();
    world.node
      ..isDown = false
      ..secrets.clear();
    world.node.problems['auth/logout'] = [
      const Problem(status: 500, code: 'internal'),
      const Problem(status: 401, code: 'token_expired'),
    ];
    await world.launch();
    await world.launch(hoursLater: 2);
    expect(world.node.secrets, ['auth/logout', 'auth/logout', 'auth/renew', 'auth/logout']);
    expect(await world.store.contains('renewal'), false);
  });

  test('a closed chat ends its streams, and leaves no timer', () async {
    final world = World();
    final room = await world.logIn();
    final statuses = world.chat.status.map((status) => status.name).toList();
    final others = <Stream<Object?>>[
      room.messages,
      room.openThread(1).replies,
      world.chat.presenceOf('bob'),
    ].map((each) => each.length).wait;
    await world.chat.close();
    await others;
    await wait();
    expect(await statuses, ['online', 'paused']);
    expect(timers.length, 0);
  });
}
