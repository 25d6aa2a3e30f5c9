// A chat in the terminal. It keeps its login, its messages and its outbox in a directory.
import 'dart:convert';
import 'dart:io';

import 'package:madang/madang.dart';

/// Other users' text must not control the terminal.
void say(String line) => print(line.replaceAll(RegExp(r'\p{Cc}', unicode: true), ' '));

String? describe(Message message) => switch (message.delivery) {
  Delivery.sent => '$message',
  Delivery.waiting => null,
  Delivery.refused => '$message (not sent: ${message.error})',
};

Future<void> main(List<String> arguments) async {
  if (arguments.length != 4) {
    say('usage: MADANG_PASSWORD=… terminal_chat URL USER ROOM DIRECTORY');
    exit(2);
  }
  final [url, user, roomId, directory] = arguments;
  final chat = await Chat.open(Uri.parse(url), store: await openStore(directory));
  try {
    if (chat.user.value != user) await chat.logIn(user, Platform.environment['MADANG_PASSWORD'] ?? '');
    final room = await chat.openRoom(roomId);
    chat.status.listen((status) => say('* ${status.name}'));
    room.error.where((error) => error != null && chat.user.value != null).listen((error) => say('* $error'));

    var printed = <String, String>{};
    room.messages.listen((messages) {
      final lines = {for (final message in messages) message.key: ?describe(message)};
      for (final MapEntry(:key, value: line) in lines.entries) {
        if (printed[key] != line) say(line);
      }
      printed = lines;
      if (messages.isNotEmpty) room.markRead(messages.last);
    });
    await for (final line in stdin.transform(utf8.decoder).transform(const LineSplitter())) {
      if (line.isNotEmpty) await room.send(line);
    }
  } on ChatException catch (error) {
    say('* $error');
    exitCode = 1;
  } finally {
    await chat.close();
  }
}
