// Keeps the store out of a phone's backups, which would carry the login and the messages to other devices.
import 'dart:convert';
import 'dart:ffi';
import 'dart:io';

/// Splits a path into the private directory of an Android app, and a part below it that backups include.
final _inAndroidBackup = RegExp(
  r'^(.*?/(?:data/data|user(?:_de)?/\d+)/[^/]+)/(?!(?:no_backup|cache|code_cache)(?:/|$))(.+?)/*$',
);

/// Returns the place of [directory] below the app's `no_backup` directory, and moves an existing store there.
Directory moveOutOfAndroidBackups(Directory directory) {
  final match = _inAndroidBackup.firstMatch(directory.path);
  if (match == null) return directory;
  final excluded = Directory('${match[1]}/no_backup/${match[2]}');
  if (excluded.existsSync() || !directory.existsSync()) return excluded;
  // A directory of the system, such as `files`, has other content too. It must not move, so a store in it stays.
  if (!match[2]!.contains('/')) return File('${directory.path}/clusters').existsSync() ? directory : excluded;
  excluded.parent.createSync(recursive: true);
  return directory.renameSync(excluded.path);
}

typedef _Ref = Pointer<Void>;

/// Finds a symbol of Core Foundation or of the C library.
typedef Lookup = Pointer<T> Function<T extends NativeType>(String symbol);

Lookup coreFoundation() =>
    DynamicLibrary.open('/System/Library/Frameworks/CoreFoundation.framework/CoreFoundation').lookup;

/// Sets `isExcludedFromBackup` of [directory]. A volume without that attribute ignores it.
void excludeFromAppleBackups(Directory directory, Lookup lookup) {
  final libc = DynamicLibrary.process();
  final malloc = libc.lookupFunction<Pointer<Uint8> Function(Size), Pointer<Uint8> Function(int)>('malloc');
  final free = libc.lookupFunction<Void Function(Pointer<Uint8>), void Function(Pointer<Uint8>)>('free');
  final createUrl = lookup<NativeFunction<_Ref Function(_Ref, Pointer<Uint8>, Long, Uint8)>>(
    'CFURLCreateFromFileSystemRepresentation',
  ).asFunction<_Ref Function(_Ref, Pointer<Uint8>, int, int)>();
  final setProperty = lookup<NativeFunction<Uint8 Function(_Ref, _Ref, _Ref, _Ref)>>(
    'CFURLSetResourcePropertyForKey',
  ).asFunction<int Function(_Ref, _Ref, _Ref, _Ref)>();
  final release = lookup<NativeFunction<Void Function(_Ref)>>('CFRelease').asFunction<void Function(_Ref)>();

  final path = utf8.encode(directory.path);
  final buffer = malloc(path.length)..asTypedList(path.length).setAll(0, path);
  const isDirectory = 1;
  final url = createUrl(nullptr, buffer, path.length, isDirectory);
  free(buffer);
  if (url == nullptr) return;
  setProperty(url, lookup<_Ref>('kCFURLIsExcludedFromBackupKey').value, lookup<_Ref>('kCFBooleanTrue').value, nullptr);
  release(url);
}
