name: madang
description: Rooms, messages and an outbox for Flutter and Dart apps, on the chat broker Madang.
version: 0.8.0
publish_to: none

environment:
  sdk: ^3.8.0
