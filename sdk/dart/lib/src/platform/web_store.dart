import 'dart:async';
import 'dart:js_interop';

import '../api/chat_exception.dart';
import '../api/generated.dart';
import '../storage/store.dart';
import '../support/async.dart';

const _table = 'values';

/// Opens the IndexedDB with the name [path]. It throws [ErrorCode.conflict] while another tab has that store.
Future<Store> openStore(String path) async {
  if (!_locked.contains(path)) await _lock(path);
  _locked.add(path);
  final (request, opened) = (_openDatabase(path), Completer<void>());
  request
    ..onupgradeneeded = (() => (request.result as _Database).createObjectStore(_table)).toJS
    ..onsuccess = (() => opened.complete()).toJS
    ..onerror = (() => opened.completeError(Exception('IndexedDB cannot be opened: ${request.error}'))).toJS;
  await opened.future;
  return _BrowserStore(request.result as _Database);
}

final _locked = <String>{};

/// Holds a lock until the tab closes. Two tabs would renew one login, and the broker would end it as stolen.
Future<void> _lock(String name) {
  const reloadTime = 3000; // The page before a reload releases its lock within these milliseconds.
  final locks = _locks ?? (throw UnsupportedError('The store needs a page with HTTPS; without it, use a MemoryStore.'));
  final granted = Completer<void>();
  JSPromise hold() {
    granted.complete();
    return Completer<void>().future.toJS;
  }

  final taken = failure(ErrorCode.conflict, 409, 'Another tab has this store; close that tab, or use a MemoryStore.');
  locks
      .request('madang $name', _LockOptions(signal: _timeout(reloadTime)), hold.toJS)
      .toDart
      .whenComplete(() => granted.reject(taken))
      .ignore();
  return granted.future;
}

final class _BrowserStore implements Store {
  _BrowserStore(this._database);

  final _Database _database;

  @override
  Future<List<String>> keys() async => (await _run((table) => table.getAllKeys()) as List<Object?>).cast();

  @override
  Future<String?> read(String key) async => await _run((table) => table.get(key)) as String?;

  @override
  Future<void> write(String key, String value) => _run((table) => table.put(value, key));

  @override
  Future<void> delete(String key) => _run((table) => table.delete(key));

  Future<Object?> _run(_Request Function(_Table) operation) {
    final transaction = _database.transaction(_table, 'readwrite', {'durability': 'strict'}.jsify());
    final (request, done) = (operation(transaction.objectStore(_table)), Completer<Object?>());
    transaction
      ..oncomplete = (() => done.complete(request.result.dartify())).toJS
      ..onabort = (() => done.completeError(Exception('IndexedDB has failed: ${transaction.error}'))).toJS;
    return done.future;
  }
}

@JS('indexedDB.open')
external _Request _openDatabase(String name);

@JS('navigator.locks')
external _Locks? get _locks;

@JS('AbortSignal.timeout')
external JSObject _timeout(int milliseconds);

extension type _Locks(JSObject _) implements JSObject {
  external JSPromise request(String name, _LockOptions options, JSFunction callback);
}

extension type _LockOptions._(JSObject _) implements JSObject {
  external factory _LockOptions({JSObject signal});
}

extension type _Request(JSObject _) implements JSObject {
  external JSAny? result, error;
  external JSFunction? onupgradeneeded, onsuccess, onerror;
}

extension type _Database(JSObject _) implements JSObject {
  external void createObjectStore(String name);
  external _Transaction transaction(String table, String mode, JSAny? options);
}

extension type _Transaction(JSObject _) implements JSObject {
  external JSAny? error;
  external JSFunction? oncomplete, onabort;
  external _Table objectStore(String name);
}

extension type _Table(JSObject _) implements JSObject {
  external _Request getAllKeys();
  external _Request get(String key);
  external _Request put(String value, String key);
  external _Request delete(String key);
}
