import 'dart:convert';
import 'dart:io';

import '../storage/store.dart';
import 'backups.dart';

/// Opens the default store: a file for each value in the directory [path], or in a browser the IndexedDB of that name.
///
/// The directory stays out of a phone's backups. On Android it therefore moves to the app's `no_backup` directory.
Future<Store> openStore(String path) async {
  final given = Directory(path).absolute;
  final directory = Platform.isAndroid ? moveOutOfAndroidBackups(given) : given;
  if (!await directory.exists()) {
    // Only a temporary directory is created private to the user.
    final parent = await directory.parent.create(recursive: true);
    await (await parent.createTemp()).rename(directory.path);
  }
  if (Platform.isIOS || Platform.isMacOS) excludeFromAppleBackups(directory, coreFoundation());
  final store = _FileStore(directory);
  await store.delete(_FileStore.temporary);
  return store;
}

final class _FileStore implements Store {
  _FileStore(this._directory);

  static const temporary = '.new';

  final Directory _directory;

  File _file(String key) => File('${_directory.path}/$key');

  @override
  Future<List<String>> keys() => _directory.list().map((file) => file.uri.pathSegments.last).toList();

  @override
  Future<String?> read(String key) async {
    try {
      return utf8.decode(await _file(key).readAsBytes(), allowMalformed: true);
    } on PathNotFoundException {
      return null;
    }
  }

  @override
  Future<void> write(String key, String value) async {
    try {
      await _file(temporary).writeAsString(value, flush: true);
      await _file(temporary).rename(_file(key).path);
    } on FileSystemException {
      await delete(temporary);
      rethrow;
    }
  }

  @override
  Future<void> delete(String key) async {
    try {
      await _file(key).delete();
    } on PathNotFoundException {
      // The key has no value.
    }
  }
}
