import 'dart:convert';
import 'dart:typed_data';

import '../api/chat_exception.dart';
import '../api/generated.dart';
import '../api/json.dart';
import '../support/async.dart';
import 'nodes.dart';

/// Makes requests at the nodes of one lineage. A copy of the cluster at the same address gets none.
final class Http {
  Http(this.nodes, this._lineage);

  static const _mostMoves = 2;

  final Nodes nodes;
  final String _lineage;

  bool get isOutdated => nodes.lineage != _lineage;

  void checkLineage() {
    if (isOutdated) throw otherCluster;
  }

  /// Without a [method], it makes a PUT for a [body] of bytes, a POST for one in JSON, and else a GET.
  Future<JsonObject> request(
    String path,
    CancelToken cancel, {
    JsonObject? query,
    Object? body,
    String? token,
    String? method,
  }) async {
    final target = Uri(path: '/api/v1$path', queryParameters: query?.map((name, value) => MapEntry(name, '$value')));
    final (usual, type, bytes) = switch (body) {
      null => ('GET', null, null),
      Uint8List() => ('PUT', 'application/octet-stream', body),
      _ => ('POST', 'application/json', utf8.encode(jsonEncode(body))),
    };
    final headers = {'Content-Type': ?type, if (token != null) 'Authorization': 'Bearer $token'};
    for (var moves = 0; moves <= _mostMoves; moves++) {
      await nodes.searchIfDoubtful(cancel);
      checkLineage();
      final node = nodes.url;
      try {
        return await nodes.fetch((method: method ?? usual, url: '$node$target', headers: headers, body: bytes), cancel);
      } on ChatException catch (error) {
        if (error.code case ErrorCode.offline || ErrorCode.noQuorum || ErrorCode.outcomeUnknown) {
          nodes.recordFailure(node);
        }
        if (error.code != ErrorCode.moved || !nodes.followMove(error.problem.location)) rethrow;
      }
    }
    throw offline('the clusters refer to each other');
  }
}
