import '../api/chat_exception.dart';
import '../api/generated.dart';
import '../api/json.dart';
import '../support/async.dart';
import 'connection.dart';
import 'link.dart';

extension Calls on Connection {
  /// Makes an HTTP request as the user. Only the node knows whether a token is valid, so a refusal renews it once.
  Future<JsonObject> authorized(CancelToken cancel, Future<JsonObject> Function(String? token) send) async {
    if (isGuest) return send(null);
    final first = await login.token(cancel);
    try {
      return await send(first);
    } on ChatException catch (error) {
      if (error.problem.status != 401) rethrow;
      return send(await login.token(cancel, refused: first));
    }
  }

  Future<JsonObject> request(String path, CancelToken cancel, {JsonObject? query, Object? body, String? method}) =>
      authorized(
        cancel,
        (token) => login.http.request(path, cancel, query: query, body: body, token: token, method: method),
      );

  /// Makes a call once. If an entry was too large for the reply, it reads the same page over HTTP.
  Future<T> callOnce<T>(Link link, Call<T> call) async {
    const strong = {'consistency': 'strong'}; // Another node may respond, and must have all acknowledged entries.
    final (params, json) = (call.params, await link.callForJson(call));
    return call.readResult(switch (call.name) {
      'sync' when _omitsEntry(json) => await request('/sync', link.cancel, query: strong, body: params),
      'history' when _omitsEntry(json) => await request(
        '/rooms/${params['room']}/messages',
        link.cancel,
        query: {...params, ...strong}..remove('room'),
      ),
      _ => json,
    });
  }

  /// Repeats a call after a temporary refusal, and returns null after any other. It throws when the link closes.
  Future<T?> callWithRetries<T>(Link link, Call<T> call, {void Function(ChatException)? onRefusal}) async {
    while (true) {
      try {
        return await callOnce(link, call);
      } on ChatException catch (error) {
        if (error.code == ErrorCode.moved) rethrow;
        if (!error.isTemporary && !error.isFault) {
          onRefusal?.call(error);
          return null;
        }
        await link.cancel.sleep(error.retryDelay);
      }
    }
  }
}

bool _omitsEntry(Object? json) => switch (json) {
  {'omitted': String()} => true,
  {'rooms': final List<Object?> parts} || {'messages': final List<Object?> parts} => parts.any(_omitsEntry),
  _ => false,
};
