// Plays the story with each kind of entry, event and result, and its malformed entries.
import 'dart:convert';

import 'package:madang/api.dart';
import 'package:madang/madang.dart';

import 'result_readers.dart';
import 'simulation.dart';
import 'world.dart';

final Json story = Json.parse(readText('story/story.json'));

void expectKept(Json kept, Json sent, String path) {
  switch (sent.value) {
    case Map<String, Object?>():
      sent.fields.forEach((key, value) => expectKept(kept[key], value, '$path.$key'));
    case List<Object?>():
      expect(kept.items.length, sent.items.length, path);
      sent.items.asMap().forEach((index, item) => expectKept(kept.items[index], item, path));
    case final value?:
      expect(kept.value == value, true, path);
  }
}

/// Removes the fields that live entries do not update, on purpose.
Entry withoutFieldsOfPages(Entry entry) => entry.copyWith(
  replies: () => null, // The SDK counts the replies in threads, but no quotes.
  from: entry.deleted == true ? Sender(user: entry.from.user) : null, // A deletion keeps the name.
);

List<Entry> entriesOf(Room room) => [for (final message in room.messages.value) message.entry];

World worldAt(int time) {
  final world = World()..user = story['reader'].text;
  return world..clockError = world.now - time;
}

void storyTests() {
  test('results lose no field', () {
    resultReaders.forEach((name, read) {
      final results = story['calls'].items.where((call) => call['name'].text == name).map((call) => call['result']);
      expect(results.isEmpty, false, name);
      for (final result in results) {
        expectKept(Json.parse(jsonEncode(read(result))), result, name);
      }
    });
  });

  story['rooms'].fields.forEach((id, recorded) {
    final history = recorded['history']['chat'];
    final entries = [...recorded['entries'].items.map(Entry.fromJson)]..sort((a, b) => a.seq - b.seq);

    test('$id has the messages of its history', () async {
      final world = worldAt(entries.first.ts)..results['history'] = (_) => history;
      expect(entriesOf(await world.logIn(id)), history['messages']);
    });

    test('live entries give $id the messages of its history', () async {
      final world = worldAt(entries.last.ts);
      world.results['history'] = (params) => params['after'].value == null ? const Page() : history;
      final room = await world.logIn(id);
      for (final entry in entries) {
        world.socket.publish('chat/rooms/$id/msg/${entry.type}', entry);
      }
      final topics = {'chat/me/threads', 'chat/rooms/$id/tally'};
      for (final event in story['events'].items.where((event) => topics.contains(event['topic'].text))) {
        world.socket.publish(event['topic'].text, event['payload']);
      }
      await wait(1);
      // No entry announces that the deletion of a user has rewritten the history. Imported reactions have none.
      final rewritten = {
        for (final entry in recorded['history']['log']['messages'].items)
          if (entry['from']['user'].value == 'deleted~' || entry['meta']['import_id'].value != null)
            entry['seq'].number,
      };
      List<Entry> comparable(List<Entry> all) => [
        ...all
            .where((entry) => entry.seq >= entries.first.seq && !rewritten.contains(entry.seq))
            .map(withoutFieldsOfPages),
      ];
      expect(comparable(entriesOf(room)), comparable(Page.fromJson(history).messages));
    });
  });

  test('events keep the list of rooms', () async {
    final world = worldAt(0);
    await world.logIn();
    await Future.wait(story['rooms'].fields.keys.map(world.chat.openRoom));
    for (final event in story['events'].items) {
      final payload = event['payload'];
      world.socket.publish(event['topic'].text, payload);
      await wait();
      expect(world.status, 'online', '$event');
      if (event['topic'].text != 'chat/me/rooms') continue;
      final row = world.chat.rooms.value.where((row) => row.room == payload['room'].text).firstOrNull;
      expect(row, payload['removed'].value == true ? null : payload);
    }
  });

  for (final way in ['page', 'live', 'sync']) {
    test('malformed entries hide no others: $way', () async {
      final entries = Json.parse(readText('story/malformed.json')).items;
      final page = entries.where((entry) => !['reaction', 'system'].contains(entry['type'].value));
      final world = World()..rooms = jsonDecode('[null, {"room": "r", "last": {"from": 7}}]') as Object;
      world.results['history'] = (_) => {'messages': (way == 'page' ? page : page.take(1)).toList(), 'head': 1};
      world.results['sync'] = (_) => {
        'rooms': [
          {'messages': entries, 'gap': false, 'live': true},
        ],
      };
      final room = await world.logIn();
      if (way == 'sync') world.socket.drop();
      for (final entry in entries) {
        if (way == 'live') world.socket.publish('chat/rooms/r/msg/text', entry);
      }
      await wait(1);
      expect([for (final message in room.messages.value) message.text], ['first', 'last']);
      expect(world.chat.rooms.value.single.room, 'r');
    });
  }

  test('any payload on any topic keeps the connection', () async {
    final world = World();
    final room = await world.logIn();
    final own = 'reply ack error rooms read threads sync changes node'.split(' ').map((name) => 'me/$name');
    final ofRoom = 'msg head live tally presence occupancy receipts meta stream'
        .split(' ')
        .map((name) => 'rooms/r/$name');
    const odd = '{"room":"r","seq":1,"offset":-1,"text":"x","mode":1,"reactions":{"x":1}}';
    for (final topic in ['', 'me', 'rooms', 'rooms/r', 'users/bob/presence', ...own, ...ofRoom]) {
      for (final payload in ['', '{', 'null', '[1]', odd]) {
        world.socket.publish('chat/$topic', payload);
      }
    }
    await wait();
    expect(room.isCurrent.value, true);
  });
}
