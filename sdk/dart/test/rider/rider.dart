// The app as a process. web/test/ride/ride.mjs has its protocol.
import 'dart:async';
import 'dart:convert';
import 'dart:io';
import 'dart:typed_data';

import 'package:madang/madang.dart';

import 'app.dart';

final App app = App((path) => File(path).readAsBytes());

String setting(String name) => Platform.environment['RIDE_$name'] ?? '';

void say(String name, Object? value) => print(jsonEncode({name: value}));

Future<void> board(Chat chat) async {
  await chat.logIn(setting('USER'), setting('PASSWORD'));
  chat.resume();
  app.show(await chat.openRoom(setting('ROOM')));
  chat.status.listen((status) => say('online', status == ChatStatus.online));
  chat.isBehind.listen((isBehind) => say('behind', isBehind));
  app.room.messages.listen((all) => say('shown', [...all.where((each) => each.seq != null).map((each) => each.text)]));
}

Future<void> sendFile(int size, String text) async {
  try {
    await app.sendFile(Uint8List(size), text);
  } on ChatException {
    Timer(const Duration(seconds: 1), () => sendFile(size, text));
  }
}

Future<void> main() async {
  await app.start(setting('URL'), setting('DIR'), setting('TOKEN'));
  if (setting('USER').isNotEmpty) await board(app.chat);
  await for (final line in stdin.transform(utf8.decoder).transform(const LineSplitter())) {
    switch (jsonDecode(line) as Map<String, Object?>) {
      case {'send': final String text}:
        await app.room.send(text);
      case {'upload': final int size, 'text': final String text}:
        unawaited(sendFile(size, text));
      case final order:
        print(await app.answer('${order['do']}', '${order['text'] ?? ''}'));
    }
  }
  exit(0);
}
