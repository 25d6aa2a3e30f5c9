import 'dart:convert';

import '../api/json.dart';
import '../support/async.dart';

/// Keeps values across restarts. A key has up to 100 of the characters `a-z`, `0-9`, `-` and `.`.
///
/// A chat makes one call at a time. Only one chat may use a store.
abstract interface class Store {
  Future<List<String>> keys();

  /// Returns null if the value does not exist. It throws if the value cannot be read now, as on a locked phone.
  Future<String?> read(String key);

  /// Replaces the value as a whole, and completes when it is on disk.
  Future<void> write(String key, String value);

  /// Does nothing if the key has no value.
  Future<void> delete(String key);
}

/// Forgets its values when the app ends.
class MemoryStore implements Store {
  final _values = <String, String>{};

  @override
  Future<List<String>> keys() async => [..._values.keys];

  @override
  Future<String?> read(String key) async => _values[key];

  @override
  Future<void> write(String key, String value) async => _values[key] = value;

  @override
  Future<void> delete(String key) async => _values.remove(key);
}

/// The keys of a store that share a prefix, with values in JSON. Operations reach the store in the order of the calls.
final class Storage {
  Storage(this._store, this._lock, [this._prefix = '', this._cancel]);

  final Store _store;
  final Lock _lock;
  final String _prefix;
  final CancelToken? _cancel;
  final _known = <String, String>{};

  /// After [cancel], the section refuses all work. So late work of a user leaves nothing behind after a logout.
  Storage section(String name, [CancelToken? cancel]) => Storage(_store, _lock, '$_prefix$name.', cancel);

  Future<List<String>> keys() async => [
    for (final key in await _run(_store.keys))
      if (key.startsWith(_prefix)) key.substring(_prefix.length),
  ];

  /// Takes a damaged value for a missing one.
  Future<Object?> load(String key) async => tryDecode(await _run(() => _store.read(_prefix + key)));

  Future<void> save(String key, Object json) => _run(() => _store.write(_prefix + key, jsonEncode(json)));

  /// Saves a small value, unless the last call has saved the same one.
  Future<void> update(String key, Object json) => _run(() async {
    final text = jsonEncode(json);
    if (text != (_known[key] ?? await _store.read(_prefix + key))) await _store.write(_prefix + key, text);
    _known[key] = text;
  });

  Future<void> delete(String key) => _run(() {
    _known.remove(key);
    return _store.delete(_prefix + key);
  });

  Future<void> deleteAll(Iterable<String> keys) => Future.forEach(keys, delete);

  Future<void> clear() async => deleteAll(await keys());

  Future<T> _run<T>(Future<T> Function() operation) async {
    _cancel?.throwIfCancelled();
    return _lock.run(operation);
  }
}
