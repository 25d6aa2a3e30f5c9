import 'dart:typed_data';

import 'api/chat_exception.dart';
import 'api/generated.dart';
import 'chat.dart';
import 'room.dart';
import 'rooms/attachment.dart';
import 'rooms/feed_timeline.dart';
import 'rooms/message.dart';
import 'rooms/receipts.dart';
import 'rooms/room_details.dart';
import 'rooms/room_row.dart';
import 'support/value_stream.dart';

/// The part of [Chat] that a view model needs, so that a test can substitute a fake. [Chat] documents the members.
abstract interface class ChatApi {
  ValueStream<ChatStatus> get status;
  ValueStream<String?> get user;
  ValueStream<bool> get isGuest;
  ValueStream<List<RoomRow>> get roomList;
  ValueStream<int> get badge;
  ValueStream<int> get unsentCount;

  Future<void> logIn(String user, String password, {String? device});
  Future<void> logOut();
  Future<RoomApi> openRoom(String id);
  Future<RoomApi> openDirectRoom(String other);
  Uri? avatarUrl(String? avatar);
  Future<T> call<T>(Call<T> call);
}

/// What a [Room], a [Feed] and a [MessageThread] have in common.
abstract interface class ConversationApi {
  ValueStream<bool> get isCurrent;
  ValueStream<bool> get hasOlder;

  Future<void> send(String text);
  Future<void> sendDraft(Draft draft);
  Future<void> sendFiles(List<Attachment> attachments, [Draft draft = const Draft()]);
  Future<void> edit(Message message, String text);
  Future<void> delete(Message message);
  Future<void> react(Message message, String emoji, {bool isOn = true});
  Future<void> retry(Message message);
  Future<bool> discard(Message message);
  Future<Uint8List?> readPending(Message message, int index);
  Future<Uint8List?> preview(String file);
  Future<void> loadOlder();
  void markRead(Message message);
  void sendTyping();
  void close();
}

/// The part of [Room] that a view model needs.
abstract interface class RoomApi implements ConversationApi {
  String get id;
  ValueStream<List<Message>> get messages;
  ValueStream<Set<String>> get typing;
  ValueStream<Receipts> get receipts;
  ValueStream<RoomDetails> get details;
  ValueStream<List<ListedMember>> get members;
  ValueStream<int> get viewers;
  ValueStream<ChatException?> get error;
  Stream<Map<String, int>> get cheers;

  void cheer(String name);
  FeedApi openFeed([FeedStart start = FeedStart.newest]);
}

/// The part of [Feed] that a view model needs.
abstract interface class FeedApi implements ConversationApi {
  ValueStream<List<Message>> get messages;
  ValueStream<bool> get hasNewer;
  ValueStream<int?> get firstUnread;

  Future<void> loadNewer();
  Future<void> jumpToNewest();
}
