import 'dart:math';

import '../api/generated.dart';
import '../api/json.dart';
import 'message.dart';

const mostMembersWithReceipts = 100;

/// The membership began with the seq `since`. An active member has written, or has got the history as unread.
typedef _Marks = ({int read, int delivered, int since, bool isActive});

const _Marks _noMarks = (read: 0, delivered: 0, since: 0, isActive: false);

/// Says which members have received and read a message. Each list has ids of users, without you and the writer.
final class Receipts {
  const Receipts.empty() : this._(const {}, false);

  /// For a test: each map has the seq up to which a user has read or received the room.
  Receipts.of({Map<String, int> read = const {}, Map<String, int> delivered = const {}})
    : this._({
        for (final user in {...read.keys, ...delivered.keys})
          user: (read: read[user] ?? 0, delivered: delivered[user] ?? 0, since: 0, isActive: true),
      }, false);

  const Receipts._(this._members, this._hidesHistory);

  final Map<String, _Marks> _members;
  final bool _hidesHistory;

  List<String> readBy(Message message) => _select(message, (marks, seq) => _covers(marks, marks.read, seq));

  List<String> deliveredTo(Message message) =>
      _select(message, (marks, seq) => _covers(marks, max(marks.read, marks.delivered), seq));

  /// Leaves out members who hide their receipts, and later members unless they have got the message as unread.
  List<String> unreadBy(Message message) => _select(message, (marks, seq) => marks.read < seq);

  /// Marks begin where the membership began, so joining alone covers no earlier message.
  bool _covers(_Marks member, int mark, num seq) {
    final coversEarlier = !_hidesHistory && (member.isActive || mark > member.since);
    return mark >= seq && (seq > member.since || coversEarlier);
  }

  List<String> _select(Message message, bool Function(_Marks, num seq) matches) => [
    for (final MapEntry(key: user, value: marks) in _members.entries)
      if (user != message.sender.user && matches(marks, message.seq ?? double.infinity)) user,
  ]..sort();
}

Receipts decodeReceipts(Object? json) => Receipts._({
  for (final MapEntry(key: user, :value) in (field<JsonObject>(json, 'members') ?? {}).entries)
    if (value case [final int read, final int delivered, final int since, final bool isActive])
      user: (read: read, delivered: delivered, since: since, isActive: isActive),
}, field(json, 'hides_history') ?? false);

extension ReceiptChanges on Receipts {
  bool get isEmpty => _members.isEmpty;

  JsonObject encode() => {
    'members': _members.map(
      (user, marks) => MapEntry(user, [marks.read, marks.delivered, marks.since, marks.isActive]),
    ),
    'hides_history': _hidesHistory,
  };

  Receipts withHistory({required bool isHidden}) => Receipts._(_members, isHidden);

  Receipts withReceipt(String user, {int? read, int? delivered}) => _with(user, _advanced(user, read, delivered));

  /// The broker moves the mark of a writer, but sends no receipt.
  Receipts withMessageOf(String user) =>
      _members[user]?.isActive == false ? _with(user, _advanced(user, null, null, isActive: true)) : this;

  Receipts withMembers(Iterable<ListedMember> listed) {
    final members = <String, _Marks>{};
    for (final ListedMember(:user, :read, :delivered, :since) in listed) {
      if (read == null) continue;
      final old = _members[user] ?? _noMarks;
      final isActive = read < since || (old.since == since && old.isActive);
      members[user] = _advanced(user, read, delivered, since: since, isActive: isActive);
    }
    return Receipts._(members, _hidesHistory);
  }

  Receipts _with(String user, _Marks marks) => Receipts._({..._members, user: marks}, _hidesHistory);

  /// Marks only move forward, since a receipt can be newer than the response to a call.
  _Marks _advanced(String user, int? read, int? delivered, {int? since, bool? isActive}) {
    final old = _members[user] ?? _noMarks;
    return (
      read: max(old.read, read ?? 0),
      delivered: max(old.delivered, delivered ?? 0),
      since: since ?? old.since,
      isActive: isActive ?? old.isActive,
    );
  }
}
