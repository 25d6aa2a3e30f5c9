import '../api/json.dart';
import '../storage/saved_list.dart';
import '../storage/store.dart';
import '../support/collections.dart';
import 'entry.dart';
import 'receipts.dart';

/// Has the newest messages and the receipts of each saved room (rule 23 of docs/build/clients.md).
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
        await _delete(list);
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

  Future<Receipts?> loadReceipts(String room) async {
    final list = _lists[room];
    return list == null ? null : optional(decodeReceipts, await _storage.load(_receiptsKey(list)));
  }

  void unload(String room) => _lists[room]?.unload();

  Future<void> save(String room, List<Row> rows, int seen, Receipts receipts) async {
    final list = _lists[room] ??= SavedList(_storage, 'room-${randomId(12)}', Row.fromJson);
    final header = {'room': room, 'seen': seen, 'expiry': ?rows.map((row) => row.entry.expiresAt).least};
    await list.save(rows.groupBy((row) => '${row.entry.n ~/ _messagesPerPart}'), header);
    await (receipts.isEmpty
        ? _storage.delete(_receiptsKey(list))
        : _storage.update(_receiptsKey(list), receipts.encode()));
  }

  Future<void> retain(Set<String> rooms) async {
    for (final room in {..._lists.keys}.difference(rooms)) {
      await _delete(_lists[room]!);
      _lists.remove(room);
    }
  }

  Future<void> _delete(SavedList<Row> list) async {
    await _storage.delete(_receiptsKey(list));
    await list.delete();
  }

  String _receiptsKey(SavedList<Row> list) => 'receipts.${list.key}';

  int? _expiryOf(String room) => field(_lists[room]?.header, 'expiry');
}
