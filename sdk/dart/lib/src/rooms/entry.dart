import 'dart:convert';

import '../api/generated.dart';
import '../api/json.dart';

bool hasPassed(int? time, int now) => time != null && time <= now;

/// These rules apply the entries of a room's log to its messages (rule 11 of docs/build/clients.md).
extension EntryRules on Entry {
  /// Decoding gives a missing field its default. An old store can contain the event `restored` without a writer.
  bool get isWellFormed => seq > 0 && type.isNotEmpty && (from.user.isNotEmpty || type == 'system');
  bool get isMessage => !const {'edit', 'delete', 'reaction', 'system'}.contains(type);
  int? get expiresAt => ttl == null ? null : ts + ttl! * 1000;

  /// The seq of the last edit, or else that of the message. An edit can add a mention.
  int get revision => edited?.seq ?? seq;

  Entry changedBy(Entry change, String me) => switch ((change.type, change.data)) {
    _ when deleted == true => this,
    ('delete', _) => Entry(
      data: const <String, Object?>{},
      from: from,
      n: n,
      room: room,
      seq: seq,
      ts: ts,
      type: type,
      answers: answers,
      cid: cid,
      deleted: true,
      thread: thread,
      ttl: ttl,
    ),
    ('edit', _) => copyWith(
      data: () => change.data,
      encoding: () => change.encoding,
      open: () => null,
      annotations: () => null,
      meta: () => change.meta ?? meta,
      mentions: () => change.mentions ?? mentions,
      end: () => change.end ?? end,
      edited: () => change.end == null ? EntryEdited(seq: change.seq, ts: change.ts) : null,
    ),
    ('reaction', {'emoji': final String emoji}) => _withReaction(
      emoji,
      isOn: field(change.data, 'on') ?? true,
      isMine: change.from.user == me,
    ),
    _ => this,
  };

  /// Counts a reply in the thread that this message begins.
  Entry withReply(Entry reply, String me) {
    final EntryAnswers(:count, :read, :unread) = answers ?? const EntryAnswers();
    final isUnread = reply.from.user != me && reply.seq > (read ?? 0);
    final last = EntryAnswersLast(from: reply.from, seq: reply.seq, ts: reply.ts);
    final next = EntryAnswers(count: count + 1, last: last, read: read, unread: isUnread ? (unread ?? 0) + 1 : unread);
    return copyWith(answers: () => next);
  }

  /// Applies annotations as a tally announces them. Their `ver` is the revision that they describe.
  Entry withAnnotations(Object? next) {
    if (deleted == true || (field<int>(next, 'ver') ?? 0) < revision) return this;
    return copyWith(annotations: () => field(next, 'value'));
  }

  Entry withReactions(Map<String, int> counts) =>
      copyWith(reactions: () => {...counts}..removeWhere((_, count) => count <= 0));

  Entry _withReaction(String emoji, {required bool isOn, required bool isMine}) {
    final own = {...?mine};
    final isNew = isOn ? own.add(emoji) : own.remove(emoji);
    if (isMine && !isNew) return this;
    final counted = withReactions({...?reactions, emoji: (reactions?[emoji] ?? 0) + (isOn ? 1 : -1)});
    return isMine ? counted.copyWith(mine: own.toList) : counted;
  }
}

/// A message with all changes up to the entry [asOf].
final class Row {
  Row(this.entry, this.asOf);

  Row.fromJson(Object? json) : this(Entry.fromJson(field(json, 'entry')), read(field(json, 'as_of')));

  final Entry entry;
  final int asOf;
  late final int size = jsonEncode([entry.data, entry.meta]).length;

  JsonObject toJson() => {'entry': entry, 'as_of': asOf};
}
