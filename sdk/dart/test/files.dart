// Files in the outbox, and the cache of previews.
import 'dart:convert';
import 'dart:typed_data';

import 'package:madang/api.dart';
import 'package:madang/madang.dart';
import 'package:madang/src/platform/mqtt.dart';
import 'package:madang/src/platform/platform.dart';
import 'package:madang/src/support/async.dart';

import 'simulation.dart';
import 'world.dart';

/// Its node takes a second for each part of an upload, and keeps the bytes.
class UploadWorld extends World {
  final received = BytesBuilder();
  int begun = 0, cancelled = 0, _size = 0;
  bool isStalled = false;

  @override
  Future<Response> send(Request request, CancelToken cancel) async {
    if (request.method != 'PUT') return super.send(request, cancel);
    final query = Uri.parse(request.url).queryParameters;
    if (query['cancel'] == 'true') cancelled++;
    if (query['size'] case final size?) {
      received.clear();
      _size = int.parse(size);
      begun++;
    } else {
      await cancel.sleep(isStalled ? 100.seconds : 1.seconds);
      if (query['offset'] == '${received.length}') received.add(request.body!);
    }
    final file = received.length == _size ? UploadedFile(id: 'f$begun') : null;
    final progress = FileProgress(upload: 'u', offset: received.length, file: file);
    return (status: 200, body: jsonEncode(progress), retryAfter: null);
  }

  Future<int> countKeys(String kind) async => (await store.keys()).where((key) => key.contains('.$kind.')).length;
}

final _content = Uint8List.fromList(List.generate(600000, (index) => index % 251));

Future<void> _sendPhoto(Room room) =>
    room.sendFiles([Attachment.bytes(_content, name: 'photo')], const Draft(text: 'photo'));

void fileTests() {
  test('an upload continues at the offset of the node after a restart', () async {
    final world = UploadWorld();
    final room = await world.logIn();
    await _sendPhoto(room);
    await wait(2.5);
    expect(await room.readPending(room.messages.value.single, 0), _content);
    await world.launch();
    await wait(10);
    expect([world.begun, world.node.stored.length, await world.countKeys('piece')], [1, 1, 0]);
    expect(world.received.toBytes(), _content);
  });

  for (var changes = 0; changes <= 3; changes++) {
    test('the next launch deletes the pieces of an unfinished copy: $changes', () async {
      final world = UploadWorld();
      final room = await world.logIn();
      world.store.changesLeft = changes;
      expect(await failsOnDisk(_sendPhoto(room)), true);
      world.store.changesLeft = null;
      await world.launch();
      expect([world.chat.unsentCount.value, await world.countKeys('piece')], [0, 0]);
    });
  }

  test('a stalled upload delays a pause by 5 s, and a discard frees its slot', () async {
    final world = UploadWorld()..isStalled = true;
    final room = await world.logIn();
    await _sendPhoto(room);
    final before = elapsed;
    await world.chat.pause();
    expect([(elapsed - before).inSeconds, world.status], [5, 'paused']);
    world.chat.resume();
    await wait(1);
    expect(await room.discard(room.messages.value.single), true);
    await wait(1);
    expect([world.cancelled, world.status, await world.countKeys('piece')], [1, 'online', 0]);
  });

  test('a full disk delays a waiting file, but keeps the connection', () async {
    final world = UploadWorld();
    final room = await world.logIn();
    await world.chat.pause();
    await _sendPhoto(room);
    world.store.changesLeft = 0;
    world.chat.resume();
    await wait(100);
    expect([world.status, world.sockets.length, world.node.stored.length], ['online', 2, 0]);
    world.store.changesLeft = null;
    await wait(40);
    expect(world.node.stored, ['photo']);
  });

  test('a retry uploads again if the node has dropped the file', () async {
    final world = UploadWorld();
    final room = await world.logIn();
    final (serve, sent) = (world.socket.onPacket, <Object?>[]);
    world.socket.onPacket = (socket, packet) {
      if (packet case Publish(topic: 'chat/rooms/r/send/text', :final payload)) {
        final json = Json.parse(payload);
        sent.add(json['files'].items.single);
        if (sent.length == 1) socket.publish('chat/me/error', {'cid': json['cid'], 'code': 'not_found', 'status': 404});
      }
      serve(socket, packet);
    };
    await _sendPhoto(room);
    await wait(10);
    await room.retry(room.messages.value.single);
    await wait(10);
    expect(sent, ['f1', 'f2']);
    expect(world.chat.unsentCount.value, 0);
  });

  Future<Room> openPictures(World world, {required int count, required int size, int? ttl}) {
    Entry picture(int seq) => Entry(
      room: 'r',
      seq: seq,
      ts: world.now,
      ttl: ttl,
      type: 'text',
      from: const Sender(user: 'bob'),
      files: [EntryFilesItem(id: '$seq', thumb: true)],
    );
    world.results['history'] = (_) => Page(head: count, messages: List.generate(count, (index) => picture(index + 1)));
    world.results['files.get'] = (_) => FilePart(data: base64Encode(Uint8List(size)));
    return world.logIn();
  }

  test('the least recently used preview is evicted', () async {
    final world = World();
    final room = await openPictures(world, count: 3, size: 5000000);
    await Future.forEach(['1', '2', '1', '3'], room.preview);
    await world.chat.pause();
    final codes = await Future.wait(['1', '2', '3'].map(room.preview).map(codeOf));
    expect(codes, ['none', 'offline', 'none']);
  });

  test('a preview expires with its message while the room is closed', () async {
    final world = UploadWorld();
    await (await openPictures(world, count: 1, size: 10, ttl: 60)).preview('1');
    await wait(2);
    world.node.isDown = true;
    await world.launch();
    expect(await world.countKeys('preview'), 1);
    await wait(60);
    expect(await world.countKeys('preview'), 0);
  });
}
