import 'dart:typed_data';

import 'api/chat_exception.dart';
import 'api/generated.dart';
import 'network/upload.dart';
import 'rooms/account.dart';
import 'rooms/message.dart';
import 'rooms/outbox.dart';
import 'rooms/presence.dart';
import 'rooms/receipts.dart';
import 'rooms/room_state.dart';
import 'rooms/timeline.dart';
import 'support/value_stream.dart';

Future<Room> openRoomOf(Account account, String id) async {
  final changes = Notifier();
  final state = await account.open(checkName(id), changes);
  return Room._(account, state, state.timelines.first, changes);
}

/// What a room and a thread have in common.
sealed class _Conversation {
  _Conversation(this._account, this._state, this._timeline, this._changes);

  final Account _account;
  final RoomState _state;
  final Timeline _timeline;
  final Notifier _changes;

  /// Whether the messages have caught up with the node. Before that, they are the saved ones.
  late final ValueStream<bool> isCurrent = _changes.watch(() => _timeline.shown.isCurrent);
  late final ValueStream<bool> hasOlder = _changes.watch(() => _timeline.list.hasOlder);

  String get _me => _account.connection.user;

  Future<void> send(String text) => sendDraft(Draft(text: text));

  /// Completes when the outbox has the message on disk. Keep the user's text until then, since the store can fail.
  Future<void> sendDraft(Draft draft) =>
      _write((outbox) => outbox.add(_state.id, draft, thread: _timeline.list.thread));

  Future<void> edit(Message message, String text) => _change(message, Draft(type: 'edit', text: text));

  Future<void> delete(Message message) => _change(message, const Draft(type: 'delete'));

  /// Pass the emoji with its variation selector, as keyboards do, since the broker counts that form.
  Future<void> react(Message message, String emoji, {bool isOn = true}) =>
      _change(message, Draft(type: 'reaction', data: {'emoji': emoji, 'on': isOn}));

  /// Sends a refused message again, or the refused changes of a stored one.
  Future<void> retry(Message message) => _write((outbox) => outbox.retry(_unsent(message)));

  /// Takes a message out of the outbox, or the unsent changes of a stored one. It returns false if that is too late.
  ///
  /// A message that was on its way when the connection broke may be stored all the same, and then appears again.
  Future<bool> discard(Message message) => _write((outbox) => outbox.discard(_unsent(message)));

  /// Adds a page of history.
  Future<void> loadOlder() => _timeline.loadOlder().whenComplete(_account.show);

  /// Shows the typing indicator to the others. Call it at each key press.
  void sendTyping() => _state.sendTyping();

  /// Uploads a file for a [Draft]. It needs a network to begin, and then outlasts outages of up to ten minutes.
  ///
  /// [openRead] returns a range of the file, as that method of `File` and `XFile` does.
  Future<UploadedFile> upload(
    Stream<List<int>> Function(int start, int end) openRead, {
    required String name,
    required int size,
    void Function(double fraction)? onProgress,
  }) => Upload(_account.connection, _state.id, size, openRead, onProgress).run(name);

  Future<UploadedFile> uploadBytes(Uint8List bytes, {required String name}) =>
      upload((start, end) => Stream.value(Uint8List.sublistView(bytes, start, end)), name: name, size: bytes.length);

  /// Returns a link that works without a login for some hours, or null if the file or its preview does not exist.
  Future<Uri?> fileUrl(String file, {bool preview = false}) async {
    final link = await _account.connection.online();
    final found = (await link.call(Call.filesLinks(room: _state.id, ids: [file]))).links[file];
    final path = preview ? found?.thumb : found?.url;
    return path == null ? null : Uri.parse(link.url + path);
  }

  /// Ends the streams. Call it when the screen is disposed; the outbox keeps sending.
  void close() => _account.close(_state, _changes);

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
final class Room extends _Conversation {
  Room._(super._account, super._state, super._timeline, super._changes);

  String get id => _state.id;

  /// Has the oldest message first, and those of the outbox last. It includes the replies in threads.
  late final ValueStream<List<Message>> messages = _changes.watch(() => _timeline.shown.messages);

  /// Has the ids of the other users who are typing.
  late final ValueStream<Set<String>> typing = _changes.watch(() => _state.typing);
  late final ValueStream<Occupancy> occupancy = _changes.watch(() => _state.presence.value);
  late final ValueStream<Receipts> receipts = _changes.watch(() => _state.receipts);

  /// Says why the user cannot read the room.
  late final ValueStream<ChatException?> error = _changes.watch(() {
    final isNewDirectRoom = _timeline.shown.refusal?.code == ErrorCode.notFound && id.startsWith('dm~');
    return isNewDirectRoom ? null : _timeline.shown.refusal;
  });

  /// Takes the newest message that the user has seen. If your screen hides the replies in threads, pass false.
  void markRead(Message message, {bool includeThreads = true}) {
    final seq = _timeline.list.readMarkFor(message, _me);
    final endsMentions = includeThreads && _account.threadMarks.markMentions(id, seq, _timeline.list.mentionsOf(_me));
    if (!_account.list.markRead(id, seq) && !endsMentions) return; // A listener of the rooms may be the caller.
    _account
      ..show()
      ..saveSoon();
  }

  /// Opens the thread of the message with this [seq]. Without a network, it has the replies among [messages].
  MessageThread openThread(int seq) {
    _account.connection.cancel.throwIfCancelled();
    if (_changes.isClosed) throw StateError('The room is closed; open it again.');
    final changes = Notifier();
    return MessageThread._(seq, _account, _state, _account.openThread(_state, seq, changes), changes);
  }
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
  void markRead(Message message) {
    final read = _timeline.list.readMarkFor(message, _me);
    if (!_account.threadMarks.mark(_state.id, seq, read)) return;
    _state.markThread(seq, read);
    _account.onChange(_state.id);
  }

  @override
  void close() {
    _state.timelines.remove(_timeline);
    super.close();
  }

  bool _isReply(Message message) =>
      message.entry.thread == seq && (!message.isDeleted || message.delivery == Delivery.refused);
}
