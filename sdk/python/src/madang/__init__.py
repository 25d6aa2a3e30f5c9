"""Bots and backends for Madang, the MQTT broker for chat."""

from ._chat import Chat
from ._errors import (
    AuthenticationError,
    BadRequestError,
    ConflictError,
    ForbiddenError,
    MadangError,
    NotFoundError,
    RateLimitError,
    UnavailableError,
)
from ._message import Message
from ._room import Room
from ._service import Service
from ._webhooks import WebhookEvent, read_webhook

__all__ = [
    "AuthenticationError",
    "BadRequestError",
    "Chat",
    "ConflictError",
    "ForbiddenError",
    "MadangError",
    "Message",
    "NotFoundError",
    "RateLimitError",
    "Room",
    "Service",
    "UnavailableError",
    "WebhookEvent",
    "read_webhook",
]
