import 'dart:convert';

import 'package:madang/api.dart';
import 'package:madang/madang.dart';
import 'package:madang/src/api/chat_exception.dart';
import 'package:madang/src/chat.dart';
import 'package:madang/src/platform/mqtt.dart';
import 'package:madang/src/platform/platform.dart';
import 'package:madang/src/support/async.dart';

import 'simulation.dart';

class FakeNode {
  String lineage = 'original';
  bool isDown = false, isBehind = false;
  Outcome? refusal;

  /// Has the requests and connections that brought a password or a token.
  final secrets = <String>[];
  final stored = <String>[];

  /// Has the problems with which the next requests of a path or a call fail.
  final problems = <String, List<Problem>>{};

  Problem? takeProblem(String name) => problems[name]?.firstOrNull == null ? null : problems[name]!.removeAt(0);
}

/// An app with its store, and nodes that respond at once.
class World extends FakePlatform {
  final store = FailingStore();
  final node = FakeNode();
  late final Map<String, FakeNode> nodes = {'https://a': node};
  final sockets = <FakeSocket>[];

  /// Returns the result of a call from its params, or null for no reply.
  final results = <String, Object? Function(Json)>{};
  Chat? _chat;
  String user = 'ann';
  Object rooms = const [ListedRoom(room: 'r')];
  String? renewal = 'renewal';
  int clockError = 0;
  TokenProvider? issuer;

  Chat get chat => _chat!;
  FakeSocket get socket => sockets.last;
  String get status => chat.status.value.name;

  Future<void> launch({List<String> at = const ['https://a'], int hoursLater = 0}) async {
    timers.clear();
    elapsed += Duration(hours: hoursLater);
    createPlatform = () => this;
    final [url, ...others] = [...at.map(Uri.parse)];
    _chat = await Chat.open(url, otherUrls: others, store: store, issuer: issuer);
    await wait();
  }

  Future<Room> logIn([String id = 'r']) async {
    if (_chat == null) await launch();
    await chat.logIn(user, 'x');
    final room = await chat.openRoom(id);
    await wait();
    return room;
  }

  Future<void> leaveUnsent(String text) async {
    final room = await logIn();
    await chat.pause();
    await room.send(text);
  }

  FakeNode _reach(String url) => nodes[url]?.isDown == false ? nodes[url]! : throw offline('refused');

  @override
  Future<Response> send(Request request, CancelToken cancel) async {
    final [url, path] = request.url.split('/api/v1/');
    final node = _reach(url);
    final servers = nodes.keys.map((url) => {'ws': 'ws${url.substring(4)}/mqtt'});
    if (path.startsWith('auth')) node.secrets.add(path);
    if (node.takeProblem(path) case final problem?) {
      return (status: problem.status, body: jsonEncode(problem), retryAfter: null);
    }
    final Map<String, Object> body = switch (path) {
      'connect' => {'servers': servers.toList(), 'lineage': node.lineage},
      'health?check=leader' => node.isBehind ? {'status': 503, 'code': 'no_quorum'} : {},
      'whoami' => {'namespace': 'chat', 'user': user, 'expires_at': now + 3600000},
      _ when request.method == 'PUT' => {'upload': 'u', 'file': const UploadedFile(id: 'f')},
      _ => {'token': 'token ${node.secrets.length}', 'renewal': ?renewal, 'expires_at': now - clockError + 3600000},
    };
    return (status: body['status'] as int? ?? 200, body: jsonEncode(body), retryAfter: null);
  }

  @override
  Future<Socket> connect(String node, CancelToken cancel) async {
    final reached = _reach(node);
    return (sockets..add(FakeSocket(node, (socket, packet) => _serve(reached, socket, packet)))).last;
  }

  void _serve(FakeNode node, FakeSocket socket, ClientPacket packet) {
    switch (packet) {
      case Connect():
        node.secrets.add('CONNECT');
        final accepted = Outcome()..user.addAll({'lineage': node.lineage, 'time': '${now - clockError}'});
        socket.deliver(Connack(node.refusal ?? accepted));
      case Publish(:final id?, :final topic, :final payload):
        final (name, request) = (topic.split('/').last, Json.parse(payload));
        socket.deliver(Puback(id, Outcome()));
        if (name == 'text') return node.stored.add(request['data']['text'].text);
        if (node.takeProblem(name) case final problem?) {
          return socket.publish('chat/me/reply', {'id': request['id'], 'error': problem});
        }
        final usual = name == 'home' ? {'user': Sender(user: user), 'rooms': rooms} : <String, Object>{};
        final result = results.containsKey(name) ? results[name]!(request['params']) : usual;
        if (result != null) socket.publish('chat/me/reply', {'id': request['id'], 'result': result});
      default:
        socket.deliver();
    }
  }
}
