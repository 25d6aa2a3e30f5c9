// Plays the recordings of testdata/contract. sdk/DESIGN.md has their format.
import 'dart:async';
import 'dart:convert';
import 'dart:io' as io;

import 'package:madang/madang.dart';
import 'package:madang/src/chat.dart';
import 'package:madang/src/platform/mqtt.dart';
import 'package:madang/src/platform/platform.dart';
import 'package:madang/src/support/async.dart';

import 'simulation.dart';

void contractTests() {
  final names = io.Directory.fromUri(testdata.resolve('contract')).listSync().map((file) => file.uri.pathSegments.last);
  final seqs = RegExp(r'("(?:seq|head|read|delivered|first|from|to|target|team)":)([1-9]\d*)');
  test('all recordings are there', () => expect(names.length, 24));
  // The SDK tests a silent connection with a request, which network.dart checks.
  for (final name in names.where((name) => !name.contains('dead-connection'))) {
    for (final floor in [0, 22100000000000]) {
      final text = readText('contract/$name').replaceAllMapped(seqs, (seq) => '${seq[1]}${floor + int.parse(seq[2]!)}');
      test('$name above $floor', () => Player().play(Json.parse(text)['steps'].items));
    }
  }
}

class Player extends FakePlatform {
  final store = MemoryStore();
  final sent = <Object>[];
  final ids = <String, String>{}, payloads = <String, String>{};

  /// Has the ids of the open calls by their names, and those of the open publishes by their topics.
  final open = <String, List<int>>{};
  late Chat chat;
  late Room room;
  late FakeSocket socket;
  late Completer<Response> response;
  int runningActions = 0;

  Future<void> play(List<Json> steps) async {
    createPlatform = () => this;
    for (final (index, step) in steps.indexed) {
      final MapEntry(key: kind, :value) = step.fields.entries.single;
      expect(sent.isEmpty ? null : sent.removeAt(0), step['sent'], 'step $index');
      if (index == 0 || value['action'].value == 'restart') {
        timers.clear();
        elapsed += (value['after'].number ?? 0).milliseconds;
        chat = await Chat.open(
          Uri.parse('http://chat.test'),
          store: store,
          savesMessages: steps[0]['do']['saves'].value == true,
        );
      }
      switch (kind) {
        case 'do':
          runningActions++;
          unawaited(act(value).then((_) => runningActions--));
        case 'received':
          receive(Json.parse(ids.entries.fold(jsonEncode(value), (text, id) => text.replaceAll(id.value, id.key))));
        case 'drop':
          socket.drop();
        case 'wait':
          await wait(value.number! / 1000);
        case 'shows':
          expect({for (final part in value.fields.keys) part: shown(part)}, value, 'step $index');
        default:
          expect(kind, 'sent');
      }
      await wait();
    }
    expect(sent, <Object>[]);
    expect(runningActions, 0);
  }

  @override
  Future<Response> send(Request request, CancelToken cancel) async {
    if (request.url.endsWith('/connect')) return (status: 200, body: '{"servers":[]}', retryAfter: null);
    sent.add({
      'http': '${request.method} ${Uri.parse(request.url).path}',
      'token': ?request.headers['Authorization']?.replaceFirst('Bearer ', ''),
      'body': jsonDecode(utf8.decode(request.body!)),
    });
    return (response = Completer()).future;
  }

  @override
  Future<Socket> connect(String node, CancelToken cancel) async {
    open.clear();
    return socket = FakeSocket(node, record, () => sent.add({'close': true}));
  }

  String nameOf(String id) => ids[id] ??= '<id${ids.length + 1}>';

  void record(FakeSocket socket, ClientPacket packet) {
    switch (packet) {
      case Connect(:final clientId, :final token):
        sent.add({
          'connect': {'client_id': nameOf(clientId), 'clean': true, 'password': token},
        });
      case Subscribe(:final filter, isOn: true):
        sent.add({'subscribe': filter});
      case Disconnect():
        sent.add({'disconnect': true});
      case Publish(:final id?, :final topic, :final payload) when topic.startsWith('chat/me/rpc/'):
        final (call, value) = (topic.split('/').last, Json.parse(payload));
        socket.deliver(Puback(id, Outcome()));
        if (!['home', 'history', 'sync', 'whoami', 'auth.renew'].contains(call)) {
          return socket.publish('chat/me/reply', {
            'id': value['id'],
            'error': {'status': 403, 'code': 'forbidden'},
          });
        }
        (open[call] ??= []).add(value['id'].number!);
        sent.add({'call': call, 'params': value['params']});
      case Publish(:final id, :final topic, :final payload):
        final value = Json.parse(payload);
        if (value['cid'].value case final String cid) {
          expect(payloads[cid] ??= payload, payload);
          value.fields['cid'] = Json(nameOf(cid));
        }
        if (id != null) (open[topic] ??= []).add(id);
        sent.add({'publish': topic, 'qos': id == null ? 0 : 1, 'payload': value});
      default:
        socket.deliver();
    }
  }

  Future<void> act(Json step) {
    Message message() => room.messages.value.firstWhere((each) => each.text == step['text'].text);
    return switch (step['action'].text) {
      'log_in' => chat.logIn(step['user'].text, step['password'].text, device: step['device'].text),
      'log_out' => chat.logOut(),
      'foreground' => Future.sync(chat.resume),
      'background' => chat.pause(),
      'open' => chat.openRoom(step['room'].text).then((opened) => room = opened),
      'send' => room.send(step['text'].text),
      'retry' => room.retry(message()),
      'discard' => room.discard(message()),
      'read' => Future.sync(() => room.markRead(room.messages.value.last)),
      'type' => Future.sync(room.sendTyping),
      final other => Future.sync(() => expect(other, 'restart')),
    };
  }

  void receive(Json packet) {
    switch (packet.value) {
      case {'status': final int status}:
        response.complete((status: status, body: jsonEncode(packet['body']), retryAfter: null));
      case {'connack': final int reason}:
        final shown = packet['properties'].value as Map<String, Object?>? ?? {};
        socket.deliver(Connack(Outcome(reason)..user.addAll(shown.cast())));
        if (reason != 0) socket.drop();
      case {'reply': final String call}:
        socket.publish('chat/me/reply', {...packet.fields, 'id': open[call]!.removeAt(0)});
      case {'puback': final String topic, 'reason': final int reason}:
        socket.deliver(Puback(open[topic]!.removeAt(0), Outcome(reason)..user['seq'] = '${packet['seq']}'));
      default:
        socket.publish(packet['publish'].text, packet['payload']);
    }
  }

  Object shown(String part) => switch (part) {
    'status' => chat.status.value.name.replaceFirst('loggedOut', 'logged-out'),
    'rooms' => [
      for (final row in chat.rooms.value) {'room': row.room, 'unread': ?row.unread, 'last': ?row.last?.text},
    ],
    _ => [...room.messages.value.map(rowOf)],
  };

  Object rowOf(Message message) => {
    'seq': ?message.seq,
    'from': message.sender.user,
    'text': ?message.text,
    if (message.isEdited) 'edited': true,
    'deleted': ?message.entry.deleted,
    'reactions': ?message.entry.reactions,
    if (message.delivery != Delivery.sent) 'status': message.delivery.name,
    'problem': ?message.error?.code.name,
  };
}
