// Tests the example's view model with fakes, as an app would. noSuchMethod stands in for the unused members.
import 'dart:typed_data';

import 'package:madang/madang.dart';

import '../example/messenger_model.dart';
import 'simulation.dart' show expect, test, wait;

class Fake {
  @override
  Object? noSuchMethod(Invocation invocation) => throw UnimplementedError('${invocation.memberName}');
}

class FakeChat extends Fake implements ChatApi {
  final room = FakeRoom();

  @override
  final MutableValueStream<List<RoomRow>> roomList = MutableValueStream([]);

  @override
  Future<RoomApi> openRoom(String id) async => room;
}

class FakeRoom extends Fake implements RoomApi {
  final feed = FakeFeed();
  FeedStart? start;

  @override
  final MutableValueStream<Set<String>> typing = MutableValueStream({});

  @override
  final MutableValueStream<Receipts> receipts = MutableValueStream(const Receipts.empty());

  @override
  FeedApi openFeed([FeedStart start = FeedStart.newest]) {
    this.start = start;
    return feed;
  }
}

class FakeFeed extends Fake implements FeedApi {
  final sent = <String>[];

  @override
  final MutableValueStream<int?> firstUnread = MutableValueStream(null);

  @override
  Future<void> sendFiles(List<Attachment> attachments, [Draft draft = const Draft()]) async =>
      sent.addAll([?draft.text, ...attachments.map((file) => file.name)]);

  @override
  Future<void> jumpToNewest() async {}

  @override
  Future<Uint8List?> preview(String file) async => Uint8List.fromList([1]);

  @override
  Future<Uint8List?> readPending(Message message, int index) async => Uint8List.fromList([2]);
}

void messengerModelTests() {
  const stored = Message('7', Entry(seq: 7, files: [EntryFilesItem(id: 'photo')]));
  const waiting = Message('8', Entry(), delivery: Delivery.waiting, uploads: [(name: 'a', size: 4, progress: 0.25)]);

  test('the view model lists rooms with their state', () async {
    final chat = FakeChat();
    final shown = <List<String>>[];
    MessengerModel(chat).titles.listen(shown.add);
    chat.roomList.value = const [
      RoomRow(ListedRoom(peer: Peer(user: 'bob')), waiting: 1),
      RoomRow(ListedRoom(name: 'Team', unread: 3)),
    ];
    await wait();
    expect(shown.last, ['bob (sending)', 'Team (3)']);
  });

  test('the view model opens a room at its first unread message, with receipts and typing', () async {
    final chat = FakeChat();
    final model = await MessengerModel(chat).open('team');
    expect(chat.room.start == FeedStart.firstUnread, true);
    expect([model.hasUnreadLineAbove(stored), model.statusOf(stored)], [false, 'sent']);
    chat.room
      ..feed.firstUnread.value = 7
      ..receipts.value = Receipts.of(read: {'bob': 7})
      ..typing.value = {'bob'};
    expect([model.hasUnreadLineAbove(stored), model.statusOf(stored)], [true, 'read']);
    expect(await model.typing.first, 'bob typing');
  });

  test('the view model sends and shows pictures', () async {
    final room = FakeRoom();
    final model = RoomModel(room);
    await model.send('look', photo: Uint8List(4));
    expect(room.feed.sent, ['look', 'photo.jpg']);
    expect(model.statusOf(waiting), '25 %');
    expect([...?await model.pictureOf(stored), ...?await model.pictureOf(waiting)], [1, 2]);
  });
}
