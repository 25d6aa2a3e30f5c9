// The app that tests against real nodes drive. web/test/sdks/app.mjs has its protocol.
import 'dart:convert';
import 'dart:typed_data';

import 'package:madang/madang.dart';

class CountingStore implements Store {
  CountingStore(this.inner);

  final Store inner;
  int written = 0;

  @override
  Future<List<String>> keys() => inner.keys();

  @override
  Future<String?> read(String key) => inner.read(key);

  @override
  Future<void> delete(String key) => inner.delete(key);

  @override
  Future<void> write(String key, String value) {
    written += utf8.encode(key + value).length;
    return inner.write(key, value);
  }
}

class App {
  App(this.readFile);

  final Future<Uint8List> Function(String) readFile;
  late Chat chat;
  late CountingStore store;
  late Room room;
  late MessageThread thread;
  Feed? feed;
  Room? former;
  Map<String, int> cheers = {};
  Map<String, Message> compared = {};
  Presence? presence;

  Future<void> start(String url, String path, [String token = '']) async {
    store = CountingStore(await openStore(path));
    chat = await Chat.open(Uri.parse(url), store: store, issuer: () async => token, paused: true);
  }

  Future<String> sendFile(Uint8List content, [String? text]) async {
    final file = await room.uploadBytes(content, name: '사진 a+b&c.bin');
    await room.sendDraft(Draft(text: text, files: [file]));
    return file.id;
  }

  Future<String> upload(String path) async =>
      (await room.uploadBytes(await readFile(path), name: 'file', original: path.endsWith('.original'))).id;

  void show(Room next) {
    feed?.close();
    feed = null;
    former?.close();
    former = room = next;
    final sums = cheers = {};
    next.cheers.listen((counts) => counts.forEach((name, count) => sums[name] = (sums[name] ?? 0) + count));
  }

  Future<void> attach(String order) async {
    final [path, ...caption] = order.split(' ');
    final file = Attachment.bytes(await readFile(path), name: 'photo.bin', original: path.endsWith('.original'));
    await room.sendFiles([file], Draft(text: caption.join(' ')));
  }

  Future<void> attachAndSend(String path) async {
    final file = Attachment.bytes(await readFile(path), name: 'photo.bin');
    await Future.wait([
      room.sendFiles([file], const Draft(text: 'photo')),
      room.send('text'),
    ]);
  }

  Future<void> openFeed(String order) async {
    final [id, ...place] = order.split(' ');
    if (former?.id != id) show(await chat.openRoom(id));
    feed?.close();
    feed = room.openFeed(switch (place) {
      [] => FeedStart.newest,
      ['unread'] => FeedStart.firstUnread,
      _ => FeedStart.message(int.parse(place.single)),
    });
  }

  String? feedText(Message message) => switch (message.event) {
    null => message.text,
    RoomEvent(type: 'announced', :final text) => '*announced $text',
    RoomEvent(:final type) => '*$type',
  };

  Map<String, Object> details() {
    final RoomDetails(:pinned, :slowMode, :isFrozen, :isMuted) = room.details.value;
    final members = [for (final member in room.members.value) member.user]..sort();
    return {'members': members, 'pinned': pinned, 'slowMode': slowMode, 'isFrozen': isFrozen, 'isMuted': isMuted};
  }

  List<String?> changedTexts() {
    final before = compared;
    compared = {for (final message in room.messages.value) message.key: message};
    return [...compared.values.where((message) => message != before[message.key]).map((message) => message.text)];
  }

  Future<String> answer(String action, String text) async {
    try {
      if (actions(text)[action] case final act?) {
        await Future<void>.sync(act);
        return '{"done":null}';
      }
      return jsonEncode({'done': await look(action, text)});
    } on ChatException catch (error) {
      return jsonEncode({'failed': error.code.name});
    }
  }

  Message find(String text) => room.messages.value.lastWhere((message) => message.text == text);

  Map<String, void Function()> actions(String text) => {
    'start': () => start(text, 'chat'),
    'logIn': () => text.isEmpty ? chat.logInWithIssuer() : chat.logIn(text, 'x'),
    'logOut': () => chat.logOut(),
    'resume': () => chat.resume(),
    'pause': () => chat.pause(),
    'open': () => chat.openRoom(text).then(show),
    'openDirect': () => chat.openDirectRoom(text).then(show),
    'send': () => room.send(text),
    'edit': () => room.edit(find(text), 'edited $text'),
    'delete': () => room.delete(find(text)),
    'react': () => room.react(find(text), '👍'),
    'read': () => room.markRead(find(text)),
    'type': () => room.sendTyping(),
    'loadOlder': () => room.loadOlder(),
    'openThread': () => thread = room.openThread(find(text).seq!),
    'reply': () => thread.send(text),
    'readThread': () => thread.markRead(find(text)),
    'watch': () => chat.presenceOf(text).listen((next) => presence = next),
    'push': () => chat.setPushToken('apns', text),
    'attach': () => attach(text),
    'attachAndSend': () => attachAndSend(text),
    'retry': () => room.retry(find(text)),
    'openFeed': () => openFeed(text),
    'older': () => feed!.loadOlder(),
    'newer': () => feed!.loadNewer(),
    'toNewest': () => feed!.jumpToNewest(),
    'pinRoom': () => chat.call(Call.listSet(room: text, pinned: true)),
    'silenceRoom': () => chat.call(Call.pushRoom(room: text, notify: 'none')),
    'signUp': () => chat.signUp(text, 'a long password 1'),
    'setAvatar': () async => chat.setAvatar(text.isEmpty ? null : await readFile(text)),
    'logInAsGuest': () => chat.logInAsGuest(),
    'cheer': () => room.cheer(text),
  };

  Iterable<Message> having(Delivery delivery) => room.messages.value.where((message) => message.delivery == delivery);

  Future<Object?> look(String part, String text) async => switch (part) {
    'join' => (await chat.call(Call.roomJoin(room: text))).role,
    'sendFile' => '${await room.fileUrl(await sendFile(await readFile(text)))}',
    'upload' => await Future.wait(text.split(' ').map(upload)),
    'block' => (await chat.call(Call.blocksAdd(user: text))).user,
    'status' => chat.status.value.name,
    'isBusy' => chat.isBusy.value,
    'rooms' => chat.rooms.value,
    'unsent' => chat.unsentCount.value,
    'written' => store.written,
    'isCurrent' => room.isCurrent.value,
    'texts' => [for (final message in having(Delivery.sent)) message.text],
    'newest' => room.messages.value.lastOrNull?.entry,
    'refusals' => [for (final message in having(Delivery.refused)) message.error?.code.name],
    'error' => room.error.value?.code.name,
    'typing' => [...room.typing.value],
    'present' => room.occupancy.value.users?.map((each) => each.user).toList()?..sort(),
    'isOnline' => presence?.isOnline,
    'receipts' => [room.receipts.value.readBy(find(text)), room.receipts.value.unreadBy(find(text))],
    'replies' => [for (final message in thread.replies.value) message.text],
    'counts' => [thread.root.value?.replies?.count, thread.root.value?.replies?.unread],
    'pending' => [
      for (final message in room.messages.value)
        if (message.delivery != Delivery.sent) [message.text, message.delivery.name],
    ],
    'progress' => find(text).uploads.firstOrNull?.progress ?? 1,
    'cancel' => await room.discard(find(text)),
    'preview' => (await room.preview(find(text).files.first.id))?.length,
    'feedTexts' => [...feed!.messages.value.where((message) => message.delivery == Delivery.sent).map(feedText)],
    'feedEnds' => {'hasOlder': feed!.hasOlder.value, 'hasNewer': feed!.hasNewer.value},
    'firstUnread' => feed!.messages.value.where((each) => each.entry.seq == feed!.firstUnread.value).firstOrNull?.text,
    'roomList' => [
      for (final row in chat.roomList.value) [row.room.room, row.waiting, row.refused],
    ],
    'badge' => chat.badge.value,
    'details' => details(),
    'peerAvatar' => chat.avatarUrl(chat.rooms.value.firstWhere((row) => row.room == text).peer?.avatar)?.toString(),
    'viewers' => room.viewers.value,
    'cheers' => cheers,
    'changedTexts' => changedTexts(),
    'isBehind' => chat.isBehind.value,
    'user' => chat.user.value,
    'lastError' => switch (chat.lastError.value) {
      ChatException(:final code) => code.name,
      final other => other?.toString(),
    },
    _ => throw ArgumentError('$part is no order'),
  };
}
