// The view model of a messenger. It uses only the interfaces, so that its test needs no node.
import 'dart:typed_data';

import 'package:madang/madang.dart';

class MessengerModel {
  MessengerModel(this._chat);

  final ChatApi _chat;

  Stream<List<String>> get titles => _chat.roomList.map((rows) => [...rows.map(_titleOf)]);

  Future<RoomModel> open(String id) async => RoomModel(await _chat.openRoom(id));

  String _titleOf(RoomRow row) {
    final name = row.room.peer?.name ?? row.room.peer?.user ?? row.room.name;
    if (row.refused > 0) return '$name (not sent)';
    if (row.waiting > 0) return '$name (sending)';
    return (row.room.unread ?? 0) > 0 ? '$name (${row.room.unread})' : name;
  }
}

class RoomModel {
  RoomModel(this.room) : feed = room.openFeed(FeedStart.firstUnread);

  final RoomApi room;
  final FeedApi feed;

  Stream<String> get typing => room.typing.map((users) => users.isEmpty ? '' : '${users.join(', ')} typing');

  bool hasUnreadLineAbove(Message message) => message.seq != null && message.seq == feed.firstUnread.value;

  String statusOf(Message message) => switch (message.delivery) {
    Delivery.refused => 'not sent',
    Delivery.waiting when message.uploads.isNotEmpty => '${(message.uploads.first.progress * 100).round()} %',
    Delivery.waiting => 'sending',
    Delivery.sent => room.receipts.value.readBy(message).isEmpty ? 'sent' : 'read',
  };

  Future<Uint8List?> pictureOf(Message message) async {
    if (message.uploads.isNotEmpty) return feed.readPending(message, 0);
    return message.files.isEmpty ? null : feed.preview(message.files.first.id);
  }

  Future<void> send(String text, {Uint8List? photo}) async {
    await feed.sendFiles([if (photo != null) Attachment.bytes(photo, name: 'photo.jpg')], Draft(text: text));
    feed.jumpToNewest().ignore(); // It fails offline, where the message waits in the outbox.
  }

  void dispose() {
    feed.close();
    room.close();
  }
}
