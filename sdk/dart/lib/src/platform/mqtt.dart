import 'dart:convert';
import 'dart:typed_data';

/// The packets of MQTT 5 that the SDK sends.
sealed class ClientPacket {}

/// The packets of MQTT 5 that the SDK receives. A SUBACK, UNSUBACK or PINGRESP only counts as bytes.
sealed class ServerPacket {}

/// An empty [token] connects a guest.
final class Connect implements ClientPacket {
  Connect(this.clientId, this.token);
  final String clientId, token;
}

final class Connack implements ServerPacket {
  Connack(this.outcome);
  final Outcome outcome;
}

/// A packet without an [id] has QoS 0.
final class Publish implements ClientPacket, ServerPacket {
  Publish(this.topic, this.payload, {this.id});
  final String topic, payload;
  final int? id;
}

final class Puback implements ClientPacket, ServerPacket {
  Puback(this.id, this.outcome);
  final int id;
  final Outcome outcome;
}

final class Subscribe implements ClientPacket {
  Subscribe(this.id, this.filter, {required this.isOn});
  final int id;
  final String filter;
  final bool isOn;
}

final class Ping implements ClientPacket {}

final class Disconnect implements ClientPacket, ServerPacket {
  Disconnect(this.outcome);
  final Outcome outcome;
}

/// A reason code with its properties.
final class Outcome {
  Outcome([this.reason = 0]);

  final int reason;
  final user = <String, String>{};
  String? reasonString;
  String serverReference = '';
  int receiveMaximum = 0xFFFF;
  int maximumPacketSize = 1 << 28;
  int keepAliveSeconds = _keepAliveSeconds;

  bool get isSuccess => reason < 0x80;
  bool get refusesLogin => const {0x86, 0x87, 0x8A}.contains(reason);
  bool get isBusy => const {0x89, 0x97, 0x9F}.contains(reason);
  bool get isReferral => reason == 0x9C;
  bool get isMove => reason == 0x9D;
}

const _keepAliveSeconds = 60;
const _userProperty = 0x26;

extension Encoding on ClientPacket {
  Uint8List encode() {
    const noProperties = 0, qos = 1;
    final (header, body) = switch (this) {
      final Connect packet => (0x10, _connectBody(packet)),
      Publish(:final id, :final topic, :final payload) => (
        id == null ? 0x30 : 0x32,
        [..._string(topic), if (id != null) ..._uint16(id), noProperties, ...utf8.encode(payload)],
      ),
      Puback(:final id) => (0x40, _uint16(id)),
      Subscribe(:final id, :final filter, :final isOn) => (
        isOn ? 0x82 : 0xA2,
        [..._uint16(id), noProperties, ..._string(filter), if (isOn) qos],
      ),
      Ping() => (0xC0, <int>[]),
      Disconnect() => (0xE0, <int>[]),
    };
    return Uint8List.fromList([header, ..._varint(body.length), ...body]);
  }
}

List<int> _connectBody(Connect packet) {
  const version = 5, clean = 0x02, withPassword = 0xC0;
  final isGuest = packet.token.isEmpty;
  final features = ['lineage', 'changes', 'time'].expand((name) => [_userProperty, ..._string(name), ..._string('on')]);
  final header = [..._string('MQTT'), version, isGuest ? clean : clean | withPassword, ..._uint16(_keepAliveSeconds)];
  final login = [packet.clientId, if (!isGuest) '-', if (!isGuest) packet.token].expand(_string);
  return [...header, ..._varint(features.length), ...features, ...login];
}

List<int> _uint16(int value) => [value >> 8, value & 0xFF];
List<int> _varint(int value) => value < 0x80 ? [value] : [value & 0x7F | 0x80, ..._varint(value >> 7)];

List<int> _string(String text) {
  final bytes = utf8.encode(text);
  return _uint16(bytes.length) + bytes;
}

/// Turns the bytes of one connection into packets, wherever the network has split them.
final class PacketDecoder {
  final _buffer = BytesBuilder();
  int _needed = 0;

  /// Throws a [FormatException] for a malformed packet.
  List<ServerPacket> decode(List<int> bytes) {
    _buffer.add(bytes);
    final packets = <ServerPacket>[];
    if (_buffer.length < _needed) return packets;
    var rest = _buffer.takeBytes();
    for (_needed = 0; _hasHeader(rest); _needed = 0) {
      final reader = _Reader(rest);
      final (header, length) = (reader.number(1), reader.varint());
      _needed = reader.offset + length;
      if (rest.length < _needed) break;
      if (_Reader(reader.take(length)).packet(header) case final packet?) packets.add(packet);
      rest = reader.takeRest();
    }
    _buffer.add(rest);
    return packets;
  }

  bool _hasHeader(Uint8List bytes) => bytes.length >= 5 || bytes.skip(1).any((byte) => byte < 0x80);
}

final class _Reader {
  _Reader(this._bytes);

  static const _malformed = FormatException('The node has sent a malformed MQTT packet.');

  final Uint8List _bytes;
  int offset = 0;

  bool get _isDone => offset == _bytes.length;

  ServerPacket? packet(int header) => switch (header >> 4) {
    2 => Connack((this..take(1))._outcome()),
    3 => _publish(hasId: header & 0x06 != 0),
    4 => Puback(number(2), _outcome()),
    9 || 11 || 13 => null,
    14 => Disconnect(_outcome()),
    _ => throw _malformed,
  };

  Publish _publish({required bool hasId}) {
    final (topic, id) = (_text(), hasId ? number(2) : null);
    take(varint());
    return Publish(topic, utf8.decode(takeRest(), allowMalformed: true), id: id);
  }

  /// Reads the properties that a CONNACK, PUBACK or DISCONNECT can have (MQTT 5, section 2.2.2.2).
  Outcome _outcome() {
    final outcome = Outcome(_isDone ? 0 : number(1));
    final reader = _Reader(take(_isDone ? 0 : varint()));
    while (!reader._isDone) {
      final _ = switch (reader.number(1)) {
        0x13 => outcome.keepAliveSeconds = reader.number(2),
        0x1C => outcome.serverReference = reader._text(),
        0x1F => outcome.reasonString = reader._text(),
        0x21 => outcome.receiveMaximum = reader.number(2),
        0x27 => outcome.maximumPacketSize = reader.number(4),
        _userProperty => outcome.user[reader._text()] = reader._text(),
        0x24 || 0x25 || 0x28 || 0x29 || 0x2A => reader.take(1),
        0x22 => reader.take(2),
        0x11 => reader.take(4),
        0x12 || 0x15 || 0x16 || 0x1A => reader._text(),
        _ => throw _malformed,
      };
    }
    return outcome;
  }

  Uint8List take(int count) {
    if (offset + count > _bytes.length) throw _malformed;
    offset += count;
    return Uint8List.sublistView(_bytes, offset - count, offset);
  }

  Uint8List takeRest() => take(_bytes.length - offset);
  int number(int size) => take(size).fold(0, (value, byte) => value * 256 + byte);
  String _text() => utf8.decode(take(number(2)), allowMalformed: true);

  int varint() {
    for (var shift = 0, value = 0; shift < 28; shift += 7) {
      final byte = number(1);
      value |= (byte & 0x7F) << shift;
      if (byte < 0x80) return value;
    }
    throw _malformed;
  }
}
