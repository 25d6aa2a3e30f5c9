// The store and the backups of phones, with Android's directories in a temporary one, and a mock of Core Foundation.
import 'dart:convert';
import 'dart:ffi';
import 'dart:io';

import 'package:madang/src/platform/backups.dart';

import 'simulation.dart';

typedef _Ref = Pointer<Void>;

final _calls = <String>[];

_Ref _createUrl(_Ref allocator, Pointer<Uint8> path, int length, int isDirectory) {
  _calls.add('url ${utf8.decode(path.asTypedList(length))} $isDirectory');
  return Pointer.fromAddress(1);
}

int _setProperty(_Ref url, _Ref key, _Ref value, _Ref error) {
  _calls.add('set ${url.address} ${key.address} ${value.address}');
  return 1;
}

void _release(_Ref url) => _calls.add('release ${url.address}');

void backupTests() {
  test("a store moves out of Android's backups with its data", () {
    final root = Directory.systemTemp.createTempSync();
    try {
      final app = '${root.path}/data/user/0/com.example';
      String placeOf(String path) => moveOutOfAndroidBackups(Directory('$app/$path')).path.substring(app.length + 1);
      File('$app/files/chat/secret.login').createSync(recursive: true);
      for (var launch = 0; launch < 2; launch++) {
        expect(placeOf('files/chat/'), 'no_backup/files/chat');
        expect(File('$app/no_backup/files/chat/secret.login').existsSync(), true);
        expect(Directory('$app/files/chat').existsSync(), false);
      }
      expect(['files/new', 'no_backup/chat', 'cache/chat'].map(placeOf).toList(), [
        'no_backup/files/new',
        'no_backup/chat',
        'cache/chat',
      ]);
      File('$app/app_flutter/own').createSync(recursive: true);
      expect(placeOf('app_flutter'), 'no_backup/app_flutter');
      expect(File('$app/app_flutter/own').existsSync(), true);
    } finally {
      root.deleteSync(recursive: true);
    }
  });

  test("a store is marked as excluded from Apple's backups", () {
    final malloc = DynamicLibrary.process().lookupFunction<Pointer<_Ref> Function(Size), Pointer<_Ref> Function(int)>(
      'malloc',
    );
    Pointer<_Ref> constant(int value) => malloc(sizeOf<_Ref>())..value = Pointer.fromAddress(value);
    final symbols = <String, Pointer<NativeType>>{
      'CFURLCreateFromFileSystemRepresentation': Pointer.fromFunction<_Ref Function(_Ref, Pointer<Uint8>, Long, Uint8)>(
        _createUrl,
      ),
      'CFURLSetResourcePropertyForKey': Pointer.fromFunction<Uint8 Function(_Ref, _Ref, _Ref, _Ref)>(_setProperty, 0),
      'CFRelease': Pointer.fromFunction<Void Function(_Ref)>(_release),
      'kCFURLIsExcludedFromBackupKey': constant(2),
      'kCFBooleanTrue': constant(3),
    };
    excludeFromAppleBackups(Directory('/채팅'), <T extends NativeType>(symbol) => symbols[symbol]!.cast<T>());
    expect(_calls, ['url /채팅 1', 'set 1 2 3', 'release 1']);
  });
}
