import 'dart:async';
import 'dart:convert';

import '../api/chat_exception.dart';
import '../api/generated.dart';
import '../api/json.dart';
import '../network/connection.dart';
import '../network/link.dart';
import '../support/async.dart';
import '../support/collections.dart';
import '../support/value_stream.dart';
import 'entry.dart';
import 'message.dart';
import 'presence.dart';
import 'receipts.dart';
import 'room_details.dart';
import 'room_event.dart';
import 'room_list.dart';
import 'room_members.dart';
import 'timeline.dart';

/// What all screens of one open room share, with the values that nobody stores.
final class RoomState {
  RoomState(Timeline timeline, this._connection, RoomList rooms, this._onChange)
    : timelines = [timeline],
      id = timeline.room,
      members = RoomMembers(timeline, _connection),
      details = DetailsTracker(timeline.room, _connection, rooms, _onChange);

  static const _typingInterval = Duration(seconds: 3);

  final String id;

  /// Has the room's own timeline first, and then those of its open threads and feeds.
  final List<Timeline> timelines;
  final screens = <Notifier>{};
  final RoomMembers members;
  final DetailsTracker details;
  final cheers = StreamController<Map<String, int>>.broadcast();
  Set<String> typing = const {};
  RoomPresence presence = RoomPresence();

  /// The counter `rewrites` of the last `meta`.
  int? rewrites;
  Timer? reloadTimer;

  final Connection _connection;
  final void Function(String room) _onChange;

  /// Has the text of each growing message in UTF-8. A piece can come before its message.
  final _streams = <int, List<int>>{};
  final _loadingStreams = <int>{};
  Duration _typedAt = -_typingInterval;

  String get filter => 'rooms/$id/#';
  Receipts get receipts => timelines.first.receipts;
  set receipts(Receipts next) => timelines.first.receipts = next;

  void update({required bool withPage, required int memberCount}) {
    _connection.link?.subscribe(filter);
    for (final timeline in timelines) {
      timeline.update(withPage: withPage);
    }
    members.update(memberCount);
    details.update();
  }

  void show(Iterable<Message> unsent) {
    for (final timeline in timelines) {
      final messages = List<Message>.unmodifiable(timeline.messages(unsent).map(_withStreamedText));
      timeline.shown = (
        messages: listEquals(messages, timeline.shown.messages) ? timeline.shown.messages : messages,
        isCurrent: timeline.isCurrent,
        refusal: timeline.refusal,
      );
      timeline.recount();
    }
    _notify();
  }

  void disconnect() {
    typing = const {};
    presence = RoomPresence();
    members.disconnect();
    for (final timeline in timelines) {
      timeline.disconnect();
    }
    _onChange(id);
  }

  void end() {
    reloadTimer?.cancel();
    receipts = const Receipts.empty();
    members.value = const [];
    for (final timeline in timelines) {
      timeline.shown = (messages: [], isCurrent: false, refusal: loggedOut);
    }
    disconnect();
    for (final screen in screens) {
      screen.close();
    }
  }

  /// Never waits for a connection, since a late value is wrong (rule 22 of docs/build/clients.md).
  void sendTyping() {
    final (link, now) = (_connection.link, _connection.platform.uptime);
    if (link == null || _connection.isGuest || now - _typedAt < _typingInterval) return;
    _typedAt = now;
    link.notify('rooms/$id/live/typing/${_connection.user}', 1);
  }

  void cheer(String name) => _connection.link?.notify('rooms/$id/cheer/$name', 1);

  void markThread(int root, int read) {
    for (final timeline in timelines) {
      timeline.markThread(root, read);
    }
  }

  void receive(Event event) {
    final json = event.json;
    switch ((event.path, json)) {
      case ([_, _, 'msg', ...], _):
        if (tryRead(Entry.fromJson, json) case final entry? when entry.isWellFormed) _receiveEntry(entry);
      case ([_, _, 'tally'], _):
        _receiveTally(json);
      case ([_, _, 'presence'], final JsonObject change):
        presence.apply(change);
      case ([_, _, 'occupancy'], _):
        presence.count = field(json, 'users') ?? 0;
      case ([_, _, 'receipts'], {'user': final String user}) when user != _connection.user:
        receipts = receipts.withReceipt(user, read: field(json, 'seq'), delivered: field(json, 'delivered'));
      case ([_, _, 'meta'], _):
        details.meta = tryRead(read<JsonObject>, json);
        receipts = receipts.withHistory(isHidden: field(json, 'history') == 'joined');
      case ([_, _, 'stream'], {'seq': final int seq, 'text': final String text}):
        _addPiece(seq, field(json, 'offset') ?? 0, text);
      case ([_, _, 'live', 'typing', final user], _):
        _setTyping(user, isTyping: !event.isEmpty);
      case (['me', 'threads'], {'thread': final int root, 'read': final int read}):
        markThread(root, read);
    }
    _notify();
  }

  void _notify() {
    for (final screen in screens) {
      screen.notify();
    }
  }

  void _receiveEntry(Entry entry) {
    for (final timeline in timelines) {
      timeline.receive(entry);
    }
    if (entry.type == 'system') {
      final event = RoomEvent.fromJson(entry.data);
      if (RoomMembers.events.contains(event.type)) members.load();
      details.receive(event, entry.seq);
    }
    if (entry.isMessage && entry.silent != true) receipts = receipts.withMessageOf(entry.from.user);
    if (entry.type != 'reaction') _streams.remove(entry.target);
    _setTyping(entry.from.user, isTyping: false);
  }

  void _setTyping(String user, {required bool isTyping}) {
    if (user == _connection.user || typing.contains(user) == isTyping) return;
    typing = isTyping ? {...typing, user} : typing.difference({user});
  }

  void _receiveTally(Object? tally) {
    if (tryRead(mapOf(read<int>), field(tally, 'cheer')) case final counts?) cheers.add(counts);
    if (tryRead(mapOf(mapOf(read<int>)), field(tally, 'reactions')) case final totals?) {
      for (final timeline in timelines) {
        timeline.setReactions(totals);
      }
    }
    if (tryRead(mapOf(read<Object?>), field(tally, 'annotations')) case final all?) {
      for (final timeline in timelines) {
        timeline.annotate(all);
      }
    }
  }

  Message _withStreamedText(Message message) {
    final text = message.isStreaming ? _streams[message.seq] : null;
    if (text == null) return message;
    final entry = message.entry.copyWith(data: () => {'text': utf8.decode(text, allowMalformed: true)});
    return Message(message.key, entry, delivery: message.delivery, error: message.error);
  }

  void _addPiece(int seq, int offset, String text) {
    final (known, link) = (_streams[seq] ?? [], _connection.link);
    if (offset >= 0 && offset <= known.length) return _grow(seq, known.sublist(0, offset) + utf8.encode(text));
    link?.run(() async {
      if (!_loadingStreams.add(seq)) return;
      // A failure loses nothing, because the end of the stream has the whole text.
      final state = await link.call(Call.streamGet(room: id, seq: seq)).orNull();
      _loadingStreams.remove(seq);
      _grow(seq, utf8.encode(state?.text ?? ''));
    });
  }

  void _grow(int seq, List<int> text) {
    if (text.length <= (_streams[seq]?.length ?? 0)) return;
    _streams[seq] = text;
    _onChange(id);
  }
}
