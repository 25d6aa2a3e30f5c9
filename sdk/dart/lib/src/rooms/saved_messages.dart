import '../api/json.dart';
import '../storage/saved_list.dart';
import '../storage/store.dart';
import '../support/collections.dart';
import 'entry.dart';

/// Has the newest messages of each saved room (rule 23 of docs/build/clients.md).
final class SavedMessages {
  SavedMessages(this._storage);

  static const _messagesPerPart = 8;

  final Storage _storage;
  final _lists = <String, SavedList<Row>>{};

  int? get firstExpiry => _lists.keys.map(_expiryOf).least;

  Future<void> open(List<String> keys) async {
    final groups = keys.where((key) => key.startsWith('room-')).groupBy((key) => key.split('.').first);
    for (final MapEntry(key: name, value: keys) in groups.entries) {
      final list = SavedList(_storage, name, Row.fromJson);
      await list.open(keys);
      if (list.header case {'room': final String room}) {
        _lists[room] = list;
      } else {
        await list.delete();
      }
    }
  }

  /// The saved rows include all entries up to this seq. With 0, a new page must replace them.
  int seenIn(String room) => field(_lists[room]?.header, 'seen') ?? 0;

  Set<String> expiredRooms(int now) => _lists.keys.where((room) => hasPassed(_expiryOf(room), now)).toSet();

  Future<(List<Row>, int seen)> load(String room) async {
    final (seen, rows) = (seenIn(room), await _lists[room]?.load());
    return rows == null ? (<Row>[], 0) : (rows, seen);
  }

  void unload(String room) => _lists[room]?.unload();

  Future<void> save(String room, List<Row> rows, int seen) {
    final list = _lists[room] ??= SavedList(_storage, 'room-${randomId(12)}', Row.fromJson);
    final header = {'room': room, 'seen': seen, 'expiry': ?rows.map((row) => row.entry.expiresAt).least};
    return list.save(rows.groupBy((row) => '${row.entry.n ~/ _messagesPerPart}'), header);
  }

  Future<void> retain(Set<String> rooms) async {
    for (final room in {..._lists.keys}.difference(rooms)) {
      await _lists[room]?.delete();
      _lists.remove(room);
    }
  }

  int? _expiryOf(String room) => field(_lists[room]?.header, 'expiry');
}
