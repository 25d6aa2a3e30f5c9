export 'io.dart' if (dart.library.js_interop) 'web.dart' show SystemPlatform;
export 'io_store.dart' if (dart.library.js_interop) 'web_store.dart' show openStore;
