"""The requests of the broker to a backend."""

from collections.abc import Mapping
from typing import Any, TypedDict

from standardwebhooks.webhooks import Webhook, WebhookVerificationError

from ._errors import AuthenticationError


class WebhookEvent(TypedDict):
    id: str  # a repeat has the same
    type: str
    timestamp: str
    namespace: str
    data: dict[str, Any]


def read_webhook(secret: str, body: bytes | str, headers: Mapping[str, str]) -> WebhookEvent:
    """Check the signature and the age of a request, and return its event. Pass the body exactly as it has arrived."""
    named = {name.lower(): value for name, value in headers.items()}
    verifier = Webhook(secret.strip())
    try:
        event: WebhookEvent = verifier.verify(body, named)
    except (WebhookVerificationError, ValueError) as error:
        reason = f"The webhook was refused: {error}. Check the secret and the clock."
        raise AuthenticationError("unauthenticated", reason) from error
    event["id"] = named["webhook-id"]
    return event
