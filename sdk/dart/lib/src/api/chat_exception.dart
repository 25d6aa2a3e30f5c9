import 'generated.dart';

/// A refusal of the broker, or a failure to reach it.
final class ChatException implements Exception {
  const ChatException(this.problem);

  /// Has all fields that the broker has sent.
  final Problem problem;

  ErrorCode get code => ErrorCode(problem.code);
  String get message => problem.detail ?? problem.title;
  Duration? get retryAfter => problem.retryAfter == null ? null : Duration(seconds: problem.retryAfter!);

  /// Whether the same request can succeed later.
  bool get isTemporary => const {421, 429, 503}.contains(problem.status);

  @override
  String toString() => '${problem.code}: $message';
}

extension Consequences on ChatException {
  bool get endsLogin => problem.status == 401 || problem.status == 403;

  /// A slow body or a fault of the node says nothing about the request.
  bool get isFault => problem.status == 408 || problem.status == 500;
  Duration get retryDelay => (problem.retryAfter ?? 0) > 0 ? retryAfter! : Duration(seconds: isFault ? 30 : 2);
}

ChatException failure(ErrorCode code, int status, String title, {int? retryAfter}) =>
    ChatException(Problem(code: code.name, status: status, title: title, retryAfter: retryAfter));

ChatException unauthenticated(String title) => failure(ErrorCode.unauthenticated, 401, title);

ChatException offline(Object reason) =>
    failure(ErrorCode.offline, 503, 'The broker did not respond: $reason. Check the address and the network.');

/// Without [seconds], the reason may name the time to wait.
ChatException busy(String reason, [int? seconds]) {
  seconds ??= int.parse(RegExp(r'try again in ([1-9]\d{0,5})s').firstMatch(reason)?[1] ?? '2');
  return failure(ErrorCode.offline, 503, 'The broker is busy: $reason. Try again later.', retryAfter: seconds);
}

final ChatException loggedOut = unauthenticated('Nobody is logged in; call logIn.');
final ChatException partTooLarge = failure(
  ErrorCode.tooLarge,
  413,
  'A proxy has refused a part of the upload as too large; raise its limit for request bodies.',
);
final ChatException otherCluster = offline('the address leads to another cluster');
