// Feeds and details across outages.
import 'package:madang/api.dart';
import 'package:madang/madang.dart';

import 'simulation.dart';
import 'world.dart';

Entry _text(int seq) => Entry(
  room: 'r',
  seq: seq,
  type: 'text',
  from: const Sender(user: 'bob'),
);

/// Returns a world whose room has the messages 1 to 2000, of which 1 to 100 are read.
World _longRoom() {
  const head = 2000;
  final world = World()
    ..rooms = const [
      ListedRoom(
        room: 'r',
        read: 100,
        last: LastMessage(seq: head),
      ),
    ];
  world.results['history'] = (params) {
    final (after, limit) = (params['after'].number, params['limit'].number!);
    final from = after != null ? after + 1 : (params['before'].number ?? head + 1) - limit;
    final seqs = List.generate(limit, (index) => from + index).where((seq) => seq >= 1 && seq <= head);
    final (more, next) = after == null ? (seqs.first > 1, seqs.first) : (seqs.last < head, seqs.last);
    return Page(first: 1, head: head, messages: [...seqs.map(_text)], more: more, next: more ? next : null);
  };
  return world;
}

List<int?> _ends(Feed feed) => [feed.messages.value.first.seq, feed.messages.value.last.seq];

void feedTests() {
  test('a feed drops the far end of its window', () async {
    final feed = (await _longRoom().logIn()).openFeed();
    for (var pages = 0; pages < 11; pages++) {
      await feed.loadOlder();
    }
    expect([..._ends(feed), feed.hasNewer.value], [1401, 1900, true]);
    await feed.loadNewer();
    await feed.loadNewer();
    expect([..._ends(feed), feed.hasNewer.value], [1501, 2000, false]);
  });

  test('a feed pages across a run of replies', () async {
    final world = _longRoom();
    final feed = (await world.logIn()).openFeed(const FeedStart.message(1000));
    await wait();
    final history = world.results['history']!;
    world.results['history'] = (params) => switch ((params['before'].number, params['after'].number)) {
      (980, _) => const Page(head: 2000, more: true, next: 500),
      (_, 1029) => const Page(head: 2000, more: true, next: 1500),
      _ => history(params),
    };
    await feed.loadOlder();
    await feed.loadNewer();
    expect(_ends(feed), [450, 1550]);
  });

  test('a feed keeps its place and gets missed changes after a reconnect, also after a gap', () async {
    final world = _longRoom();
    final feed = (await world.logIn()).openFeed(const FeedStart.message(1000));
    await wait();
    final missed = [_text(2001).copyWith(type: 'delete', target: () => 1000), _text(2002)];
    for (final gap in [false, true]) {
      world.results['sync'] = (_) => Synced(
        rooms: [SyncedRoomsItem(gap: gap, live: true, messages: missed)],
      );
      world.socket.drop();
      await wait(5);
      expect([..._ends(feed), feed.isCurrent.value], [980, 1029, true]);
      if (!gap) expect(feed.messages.value[20].isDeleted, true);
    }
  });

  test('an offline feed shows the saved messages, and then moves to the first unread one', () async {
    final world = _longRoom();
    await world.logIn();
    await wait(2);
    world.node.isDown = true;
    await world.launch();
    final feed = (await world.chat.openRoom('r')).openFeed(FeedStart.firstUnread);
    expect([..._ends(feed), feed.firstUnread.value], [1951, 2000, null]);
    world.node.isDown = false;
    world.rooms = const [ListedRoom(room: 'r', read: 300, last: LastMessage(seq: 2000))]; // Another device has read on.
    await wait(5);
    expect([..._ends(feed), feed.firstUnread.value], [281, 330, 301]);
  });

  test('the mute of a user who is no member expires by a timer', () async {
    final world = World()..rooms = const <ListedRoom>[];
    world.results['room.get'] = (_) => RoomInfo(muted: true, mutedUntil: world.now + 60000);
    final states = <bool>[];
    (await world.logIn()).details.listen((details) => states.add(details.isMuted));
    await wait(61);
    expect(states, [false, true, false]);
  });
}
