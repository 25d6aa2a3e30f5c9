import 'dart:math';
import 'dart:typed_data';

import 'api/chat_exception.dart';
import 'api/generated.dart';
import 'interfaces.dart';
import 'network/upload.dart';
import 'rooms/account.dart';
import 'rooms/attachment.dart';
import 'rooms/feed_timeline.dart';
import 'rooms/message.dart';
import 'rooms/outbox.dart';
import 'rooms/presence.dart';
import 'rooms/receipts.dart';
import 'rooms/room_details.dart';
import 'rooms/room_state.dart';
import 'rooms/timeline.dart';
import 'rooms/unsent.dart';
import 'support/value_stream.dart';

Future<Room> openRoomOf(Account account, String id) async {
  final changes = Notifier();
  final state = await account.open(checkName(id), changes);
  return Room._(account, state, state.timelines.first, changes);
}

/// What a room, a feed and a thread have in common.
sealed class _Conversation implements ConversationApi {
  _Conversation(this._account, this._state, this._timeline, this._changes);

  final Account _account;
  final RoomState _state;
  final Timeline _timeline;
  final Notifier _changes;

  /// Whether the messages have caught up with the node. Before that, they are the saved ones.
  @override
  late final ValueStream<bool> isCurrent = _changes.watch(() => _timeline.shown.isCurrent);
  @override
  late final ValueStream<bool> hasOlder = _changes.watch(() => _timeline.list.hasOlder);

  String get _me => _account.connection.user;

  @override
  Future<void> send(String text) => sendDraft(Draft(text: text));

  /// Completes when the outbox has the message on disk. Keep the user's text until then, since the store can fail.
  @override
  Future<void> sendDraft(Draft draft) =>
      _write((outbox) => outbox.add(_state.id, draft, thread: _timeline.list.thread));

  /// Completes when the outbox has a copy of the files on disk. It uploads them whenever the chat is online.
  ///
  /// Messages of a room keep the order of the calls. A text overtakes an upload only after waiting 10 s for it.
  @override
  Future<void> sendFiles(List<Attachment> attachments, [Draft draft = const Draft()]) {
    if (attachments.isEmpty) return sendDraft(draft);
    return _write((outbox) => outbox.addWithFiles(_state.id, draft, [...attachments], thread: _timeline.list.thread));
  }

  /// Returns the content of one of [Message.uploads], or null if the message has left the outbox.
  @override
  Future<Uint8List?> readPending(Message message, int index) async {
    final item = _unsent(message).where((item) => item.files.isNotEmpty).firstOrNull;
    if (item == null) return null;
    try {
      return await _account.outbox.read(item.files[index]);
    } on ChatException {
      if (_account.outbox.contains(item)) rethrow;
      return null;
    }
  }

  /// Returns the preview of a picture, or null if the file has none. Previews of saved messages are available offline.
  @override
  Future<Uint8List?> preview(String file) {
    final shown = _state.timelines.expand((timeline) => timeline.shown.messages).expand((message) => message.files);
    return _account.previews.load((_state.id, file), shown.where((each) => each.id == file).firstOrNull);
  }

  @override
  Future<void> edit(Message message, String text) => _change(message, Draft(type: 'edit', text: text));

  @override
  Future<void> delete(Message message) => _change(message, const Draft(type: 'delete'));

  /// Pass the emoji with its variation selector, as keyboards do, since the broker counts that form.
  @override
  Future<void> react(Message message, String emoji, {bool isOn = true}) =>
      _change(message, Draft(type: 'reaction', data: {'emoji': emoji, 'on': isOn}));

  /// Sends a refused message again, or the refused changes of a stored one.
  @override
  Future<void> retry(Message message) => _write((outbox) => outbox.retry(_unsent(message)));

  /// Takes a message out of the outbox, or the unsent changes of a stored one. It returns false if that is too late.
  ///
  /// It aborts the upload of the message's files.
  /// A message that was on its way when the connection broke may be stored all the same, and then appears again.
  @override
  Future<bool> discard(Message message) => _write((outbox) => outbox.discard(_unsent(message)));

  /// Adds a page of history.
  @override
  Future<void> loadOlder() => _timeline.loadOlder().whenComplete(_account.show);

  /// Shows the typing indicator to the others. Call it at each key press.
  @override
  void sendTyping() => _state.sendTyping();

  /// Uploads a file for a [Draft]. It needs a network to begin, and then outlasts outages of up to ten minutes.
  ///
  /// [openRead] returns a range of the file, as that method of `File` and `XFile` does. See [Attachment.original].
  Future<UploadedFile> upload(
    Stream<List<int>> Function(int start, int end) openRead, {
    required String name,
    required int size,
    bool original = false,
    void Function(double fraction)? onProgress,
  }) => Upload(
    _account.connection,
    _account.connection.cancel,
    _state.id,
    size,
    openRead,
    onProgress,
  ).run(name, original: original);

  Future<UploadedFile> uploadBytes(Uint8List bytes, {required String name, bool original = false}) => upload(
    (start, end) => Stream.value(Uint8List.sublistView(bytes, start, end)),
    name: name,
    size: bytes.length,
    original: original,
  );

  /// Returns a link that works without a login for some hours, or null if the file or its preview does not exist.
  Future<Uri?> fileUrl(String file, {bool preview = false}) async {
    final link = await _account.connection.online();
    final found = (await link.call(Call.filesLinks(room: _state.id, ids: [file]))).links[file];
    final path = preview ? found?.thumb : found?.url;
    return path == null ? null : Uri.parse(link.url + path);
  }

  /// Ends the streams. Call it when the screen is disposed; the outbox keeps sending.
  @override
  void close() {
    if (_timeline != _state.timelines.first) _state.timelines.remove(_timeline);
    _account.close(_state, _changes);
  }

  void _markRoomRead(Message message, {required bool includeThreads}) {
    final (room, seq) = (_state.id, _timeline.list.readMarkFor(message, _me));
    final endsMentions = includeThreads && _account.threadMarks.markMentions(room, seq, _timeline.list.mentionsOf(_me));
    if (!_account.list.markRead(room, seq) && !endsMentions) return; // A listener of the rooms may be the caller.
    _account
      ..show()
      ..saveSoon();
  }

  Future<void> _change(Message message, Draft draft) => _write((outbox) {
    final target = message.seq ?? (throw ArgumentError('The message is not stored yet; wait until it has a seq.'));
    return outbox.add(_state.id, draft, target: target);
  });

  List<Unsent> _unsent(Message message) => [
    ..._account.outbox
        .of(_state.id)
        .where((item) => item.message.key == message.key || item.entry.target == message.entry.seq),
  ];

  Future<T> _write<T>(Future<T> Function(Outbox) change) async {
    _account.connection.cancel.throwIfCancelled();
    return change(_account.outbox).whenComplete(() {
      _account.connection.hurry(); // The connection can break while the store saves the change.
      _account.show();
    });
  }
}

/// An open room. It stays current until [close] or a logout.
final class Room extends _Conversation implements RoomApi {
  Room._(super._account, super._state, super._timeline, super._changes);

  @override
  String get id => _state.id;

  /// Has the oldest message first, and those of the outbox last. It includes the replies in threads.
  @override
  late final ValueStream<List<Message>> messages = _changes.watch(() => _timeline.shown.messages);

  /// Has the ids of the other users who are typing.
  @override
  late final ValueStream<Set<String>> typing = _changes.watch(() => _state.typing);
  late final ValueStream<Occupancy> occupancy = _changes.watch(() => _state.presence.value);
  @override
  late final ValueStream<Receipts> receipts = _changes.watch(() => _state.receipts);

  /// The room's settings and the user's own mute. After an offline launch, it has only the values of the room's row.
  @override
  late final ValueStream<RoomDetails> details = _watchDetails();

  /// The members by id; the first 100 in a larger room. It is empty until the chat has been online, and for a guest.
  @override
  late final ValueStream<List<ListedMember>> members = _watchMembers();

  /// Number of users and guests who have the room open; 0 without a connection.
  @override
  late final ValueStream<int> viewers = _changes.watch(() => max(_state.presence.count, _state.presence.value.count));

  /// The numbers of new cheers by name, at most once a second.
  @override
  late final Stream<Map<String, int>> cheers = _changes.untilClosed(_state.cheers.stream);

  /// Says why the user cannot read the room.
  @override
  late final ValueStream<ChatException?> error = _changes.watch(() {
    final isNewDirectRoom = _timeline.shown.refusal?.code == ErrorCode.notFound && id.startsWith('dm~');
    return isNewDirectRoom ? null : _timeline.shown.refusal;
  });

  /// Takes the newest message that the user has seen. If your screen hides the replies in threads, pass false.
  @override
  void markRead(Message message, {bool includeThreads = true}) =>
      _markRoomRead(message, includeThreads: includeThreads);

  /// Sends a cheer, such as `heart`. Without a connection it is dropped.
  @override
  void cheer(String name) => _state.cheer(checkName(name));

  /// Opens the thread of the message with this [seq]. Without a network, it has the replies among [messages].
  MessageThread openThread(int seq) {
    final changes = _newScreen();
    return MessageThread._(seq, _account, _state, _account.openThread(_state, seq, changes), changes);
  }

  /// Opens the room's timeline at [start]. Without a network, it shows the saved messages.
  @override
  Feed openFeed([FeedStart start = FeedStart.newest]) {
    final changes = _newScreen();
    return Feed._(_account, _state, _account.openFeed(_state, start, changes), changes);
  }

  Notifier _newScreen() {
    _account.connection.cancel.throwIfCancelled();
    if (_changes.isClosed) throw StateError('The room is closed; open it again.');
    return Notifier();
  }

  ValueStream<RoomDetails> _watchDetails() {
    _state.details.want();
    return _changes.watch(() => _state.details.value);
  }

  ValueStream<List<ListedMember>> _watchMembers() {
    _state.members.want();
    return _changes.watch(() => _state.members.value);
  }
}

/// A window of up to 500 messages and events, without the replies in threads.
///
/// It stays current until [close], also after its room is closed.
final class Feed extends _Conversation implements FeedApi {
  Feed._(Account account, RoomState state, this._feed, Notifier changes) : super(account, state, _feed, changes);

  final FeedTimeline _feed;

  /// Oldest first. New messages and those of the outbox join only while [hasNewer] is false.
  @override
  late final ValueStream<List<Message>> messages = _changes.watch(() => _feed.shown.messages);
  @override
  late final ValueStream<bool> hasNewer = _changes.watch(() => _feed.list.newer != null);

  /// Seq of the first message that was unread at opening; null if there is none, or until the window has reached it.
  @override
  late final ValueStream<int?> firstUnread = _changes.watch(() => _feed.firstUnread);

  /// Adds the next page. Like [loadOlder], it drops the far end of a full window.
  @override
  Future<void> loadNewer() => _feed.loadNewer().whenComplete(_account.show);

  /// Moves the window to the present, for example after the user has sent a message.
  @override
  Future<void> jumpToNewest() => _feed.jumpToNewest().whenComplete(() => _account.show(_state.id));

  /// Takes the newest message that the user has seen. Mentions in threads stay unread.
  @override
  void markRead(Message message) => _markRoomRead(message, includeThreads: false);
}

/// A message with its replies. It stays current until [close], also after its room is closed.
final class MessageThread extends _Conversation {
  MessageThread._(this.seq, super._account, super._state, super._timeline, super._changes);

  /// The seq of the first message identifies a thread.
  final int seq;
  final _repliesOf = Expando<List<Message>>();

  /// Has the first message, or null if that is not loaded or has gone.
  late final ValueStream<Message?> root = _changes.watch(
    () => _timeline.shown.messages.where((message) => message.seq == seq).firstOrNull,
  );

  /// Has the replies that are not deleted: the oldest first, and those of the outbox last.
  late final ValueStream<List<Message>> replies = _changes.watch(
    () => _repliesOf[_timeline.shown.messages] ??= List.unmodifiable(_timeline.shown.messages.where(_isReply)),
  );

  /// Takes the newest reply that the user has seen. The mentions up to that reply end.
  @override
  void markRead(Message message) {
    final read = _timeline.list.readMarkFor(message, _me);
    if (!_account.threadMarks.mark(_state.id, seq, read)) return;
    _state.markThread(seq, read);
    _account.onChange(_state.id);
  }

  bool _isReply(Message message) =>
      message.entry.thread == seq && (!message.isDeleted || message.delivery == Delivery.refused);
}
