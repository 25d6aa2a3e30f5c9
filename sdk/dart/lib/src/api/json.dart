import 'dart:convert';

typedef JsonObject = Map<String, Object?>;

/// Makes a value from decoded JSON, or throws a [FormatException].
typedef Reader<T> = T Function(Object? json);

T read<T>(Object? json) => json is T ? json : throw FormatException('The JSON value must be of the type $T.');

double readDouble(Object? json) => read<num>(json).toDouble();

/// Leaves out the malformed items, so that they hide none of their neighbours.
Reader<List<T>> listOf<T>(Reader<T> item) =>
    (json) => List.unmodifiable([for (final each in read<List<Object?>>(json)) ?tryRead(item, each)]);

Reader<Map<String, T>> mapOf<T>(Reader<T> value) =>
    (json) => read<JsonObject>(json).map((key, each) => MapEntry(key, value(each)));

/// Returns null for a missing value.
T? optional<T>(Reader<T> reader, Object? json) => json == null ? null : reader(json);

/// Returns null for a missing or malformed value.
T? tryRead<T>(Reader<T> reader, Object? json) {
  try {
    return optional(reader, json);
  } on FormatException {
    return null;
  }
}

Object? tryDecode(String? text) => tryRead<Object?>((_) => jsonDecode(text!), text);

bool jsonEquals(Object? a, Object? b) => identical(a, b) || jsonEncode(a) == jsonEncode(b);

/// Returns a field of any JSON value, or null unless it has the type [T].
T? field<T extends Object>(Object? json, String name) => switch (json is JsonObject ? json[name] : null) {
  final T value => value,
  _ => null,
};
