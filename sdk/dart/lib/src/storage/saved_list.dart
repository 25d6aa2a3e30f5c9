import '../api/json.dart';
import '../support/collections.dart';
import 'store.dart';

/// Stores a long list of immutable items in small parts, so that a change writes only its own part.
///
/// A store has no transactions. So a changed part gets a new key, and the write of the index commits it.
/// After a kill at any moment, the store has either the old list or the new one, each with its own [header].
final class SavedList<T> {
  SavedList(this._storage, this.key, this._readItem);

  final String key;
  Object? header;

  final Storage _storage;
  final Reader<T> _readItem;
  final _storedKeys = <String>{};
  Map<String, int> _versions = {};
  Map<String, List<T>> _parts = {};

  /// Reads the index. The [keys] of the storage show the parts that a kill has left outside of it.
  Future<void> open(Iterable<String> keys) async {
    final index = await _storage.load(key);
    header = field(index, 'header');
    _versions = tryRead(mapOf(read<int>), field(index, 'versions')) ?? {};
    _storedKeys.addAll(keys.where((each) => each.startsWith('$key.')));
    await _deleteUnusedParts();
  }

  /// Returns null if a part is missing or damaged.
  Future<List<T>?> load() async {
    final (versions, parts) = (_versions, <String, List<T>>{});
    for (final name in versions.keys) {
      final part = tryRead(
        (json) => [...read<List<Object?>>(json).map(_readItem)],
        await _storage.load(_partKey(name, versions)),
      );
      if (part == null) return null;
      parts[name] = part;
    }
    _parts = parts;
    return [for (final part in parts.values) ...part];
  }

  /// Frees the copy by which [save] finds the changed parts.
  void unload() => _parts = {};

  Future<void> save(Map<String, List<T>> parts, Object? nextHeader) async {
    final versions = {
      for (final name in [...parts.keys]..sort()) name: _versions[name] ?? 0,
    };
    for (final MapEntry(key: name, value: items) in parts.entries) {
      if (listEquals(items, _parts[name])) continue;
      versions.update(name, (version) => version + 1);
      _storedKeys.add(_partKey(name, versions));
      await _storage.save(_partKey(name, versions), items);
    }
    await _storage.update(key, {'header': nextHeader, 'versions': versions});
    header = nextHeader;
    _versions = versions;
    _parts = parts;
    await _deleteUnusedParts();
  }

  Future<void> delete() {
    unload();
    return Future.forEach([..._storedKeys, key], _storage.delete);
  }

  String _partKey(String name, Map<String, int> versions) => '$key.$name-${versions[name]}';

  Future<void> _deleteUnusedParts() async {
    for (final unused in _storedKeys.difference({for (final name in _versions.keys) _partKey(name, _versions)})) {
      await _storage.delete(unused);
      _storedKeys.remove(unused);
    }
  }
}
