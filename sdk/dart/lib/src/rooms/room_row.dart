import 'dart:math';

import '../api/generated.dart';
import '../api/json.dart';
import '../support/collections.dart';
import 'entry.dart';
import 'message.dart';
import 'receipts.dart';

/// A room of the user's list, with the state of its outbox.
final class RoomRow {
  const RoomRow(this.room, {this.waiting = 0, this.refused = 0, this.lastUnsent});

  final ListedRoom room;

  /// Numbers of items in the outbox, including edits, deletions and reactions.
  final int waiting, refused;

  /// The newest message that waits or was refused.
  final Message? lastUnsent;

  @override
  bool operator ==(Object other) =>
      other is RoomRow &&
      (waiting, refused, lastUnsent) == (other.waiting, other.refused, other.lastUnsent) &&
      jsonEquals(room, other.room);

  @override
  int get hashCode => Object.hash(room.room, waiting, refused);
}

/// Sorts pinned rooms first, and then by activity. [skew] converts the device's time of unsent messages to the nodes'.
List<RoomRow> roomRowsOf(List<ListedRoom> rooms, Iterable<Message> unsent, {required String me, required int skew}) {
  final outboxes = unsent.groupBy((message) => message.entry.room);
  RoomRow rowOf(ListedRoom room) {
    final items = outboxes[room.room] ?? const [];
    final refused = items.where((item) => item.delivery == Delivery.refused).length;
    final last = items.where((item) => item.entry.isMessage).lastOrNull;
    return RoomRow(room, waiting: items.length - refused, refused: refused, lastUnsent: last);
  }

  int timeOf(RoomRow row) => max(row.room.last?.ts ?? 0, row.lastUnsent == null ? 0 : row.lastUnsent!.entry.ts + skew);
  int compare(RoomRow a, RoomRow b) {
    final (byPin, byTime) = ((b.room.pinnedAt ?? 0).compareTo(a.room.pinnedAt ?? 0), timeOf(b).compareTo(timeOf(a)));
    if (byPin != 0) return byPin;
    return byTime != 0 ? byTime : a.room.room.compareTo(b.room.room);
  }

  final unlisted = {...outboxes.keys}..removeAll(rooms.map((room) => room.room));
  final newDirectRooms = unlisted.where((id) => id.startsWith('dm~')).map((id) => _directRoom(id, me));
  return List.unmodifiable(<RoomRow>[...rooms.followedBy(newDirectRooms).map(rowOf)]..sort(compare));
}

ListedRoom _directRoom(String id, String me) {
  final users = id.split('~').skip(1).toSet();
  final peer = Peer(user: users.firstWhere((user) => user != me, orElse: () => me));
  return ListedRoom(room: id, kind: 'direct', members: users.length, peer: peer);
}

/// Follows "The badge" in docs/features/notifications.md.
int badgeOf(List<ListedRoom> rooms, int now) => rooms.fold(0, (sum, room) {
  final least = room.markedUnread == true ? 1 : 0;
  return switch (_notifyOf(room, now)) {
    'none' => sum,
    'mentions' => sum + max(room.mentions ?? 0, least),
    _ => sum + max(room.unread ?? 0, least),
  };
});

/// No packet reports that a choice has expired. Until the next row arrives, this assumes the broker's default.
String? _notifyOf(ListedRoom room, int now) {
  if (!hasPassed(room.notifyUntil, now)) return room.notify;
  final isPutAway = room.peer == null && (room.archived == true || room.hidden == true);
  return isPutAway || room.members > mostMembersWithReceipts ? 'mentions' : 'all';
}
