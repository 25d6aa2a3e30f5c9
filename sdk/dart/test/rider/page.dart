// The app in a browser. A file's content is the text of the order.
import 'dart:convert';
import 'dart:js_interop';

import 'app.dart';

@JS()
external set answer(JSFunction function);

void main() {
  final app = App((text) async => utf8.encode(text));
  answer = ((String action, String text) => app.answer(action, text).then((line) => line.toJS).toJS).toJS;
}
