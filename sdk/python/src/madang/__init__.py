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
from ._service import Service, SyncService
from ._token import Login, create_token
from ._webhooks import WebhookEvent, read_webhook

__all__ = [
    "AuthenticationError",
    "BadRequestError",
    "Chat",
    "ConflictError",
    "ForbiddenError",
    "Login",
    "MadangError",
    "Message",
    "NotFoundError",
    "RateLimitError",
    "Room",
    "Service",
    "SyncService",
    "UnavailableError",
    "WebhookEvent",
    "create_token",
    "read_webhook",
]
