import 'dart:convert';
import 'dart:math';
import 'dart:typed_data';

import '../api/json.dart';
import '../storage/saved_list.dart';
import '../storage/store.dart';
import '../support/collections.dart';

/// A file's id is unique only in its room.
typedef FileRef = (String room, String file);

final class _Cached {
  _Cached(this.ref, this.id, this.size, this.use);

  _Cached.fromJson(Object? json)
    : ref = (read(field(json, 'room')), read(field(json, 'file'))),
      id = read(field(json, 'id')),
      size = read(field(json, 'size')),
      use = read(field(json, 'use'));

  final FileRef ref;
  final String id;

  /// Bytes in the store.
  final int size;

  /// Number of the last use; the lowest is evicted first.
  final int use;

  String get key => '${PreviewCache._keyPrefix}$id';

  JsonObject toJson() => {'room': ref.$1, 'file': ref.$2, 'id': id, 'size': size, 'use': use};
}

/// Keeps previews in the store while their messages are saved or shown, since only those follow deletions and expiry.
final class PreviewCache {
  PreviewCache(this._storage) : _index = SavedList(_storage, 'previews', _Cached.fromJson);

  static const _keyPrefix = 'preview.';
  static const _mostBytes = 16000000;

  final Storage _storage;

  /// Lists only the previews of saved messages. The next launch deletes all others.
  final SavedList<_Cached> _index;
  final _items = <FileRef, _Cached>{};
  Set<FileRef> _indexed = {};
  int _lastUse = 0;

  Future<void> load(List<String> keys) async {
    await _index.open(keys);
    final unused = keys.where((key) => key.startsWith(_keyPrefix)).toSet();
    for (final item in await _index.load() ?? <_Cached>[]) {
      if (unused.remove(item.key)) _items[item.ref] = item;
      _lastUse = max(_lastUse, item.use);
    }
    _indexed = {..._items.keys};
    await _storage.deleteAll(unused);
  }

  Future<Uint8List?> find(FileRef ref) async {
    final item = _items[ref];
    if (item == null) return null;
    _items[ref] = _Cached(ref, item.id, item.size, ++_lastUse);
    return tryRead((json) => base64Decode(read(json)), await _storage.load(item.key));
  }

  Future<void> add(FileRef ref, Uint8List bytes) async {
    final text = base64Encode(bytes);
    if (text.length > _mostBytes) return;
    await _remove(ref);
    while (_items.values.fold(text.length, (sum, item) => sum + item.size) > _mostBytes) {
      await _remove(_items.values.reduce((a, b) => a.use < b.use ? a : b).ref);
    }
    final item = _Cached(ref, randomId(12), text.length, ++_lastUse);
    await _storage.save(item.key, text);
    _items[ref] = item;
  }

  /// Deletes the previews that are neither [saved] nor [shown]. [saved] covers all rooms but the [unchanged] ones.
  Future<void> save({required Set<FileRef> saved, required Set<String> unchanged, required Set<FileRef> shown}) async {
    _indexed = {...saved, ..._indexed.where((ref) => unchanged.contains(ref.$1))}.where(_items.containsKey).toSet();
    await Future.forEach({..._items.keys}.difference(_indexed).difference(shown), _remove);
    await _index.save(_indexed.map((ref) => _items[ref]).nonNulls.groupBy((item) => item.id[0]), null);
  }

  Future<void> _remove(FileRef ref) async {
    if (_items.remove(ref) case final item?) await _storage.delete(item.key);
  }
}
