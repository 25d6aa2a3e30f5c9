"""The token of a user (rules 1 to 4 of docs/build/clients.md)."""

import asyncio
import base64
import json
import secrets
from contextlib import suppress
from typing import Any

from ._errors import AuthenticationError, ForbiddenError, MadangError
from ._http import Api, Request, bearer
from ._issuer import Issuer, IssuerCalls
from ._store import Store
from .types import Token


class Login:
    def __init__(self, api: Api, store: Store, user: str, secret: str | Issuer | None, device: str | None) -> None:
        self._api, self._store, self._user = api, store, user
        self._secret = IssuerCalls(secret) if callable(secret) else secret
        self._given_device, self._addresses = device, list(api.nodes.given)
        self._renewing = asyncio.Lock()
        self.load()

    def load(self) -> None:
        self._confirmed = ""  # A node has said that this token of the issuer is the owner's.
        saved = self._store.all("login")
        # Any server can show the public lineage id, so a token goes only to addresses that the app has given with it.
        known = saved.get("addresses", self._addresses)
        self._current: Token | None = saved.get("token") if set(known) & set(self._addresses) else None
        if self._current:
            self._store.set("login", "addresses", list(dict.fromkeys(known + self._addresses)))
        self._device = self._given_device or saved.get("device") or f"Python {secrets.token_hex(4)}"
        self._store.set("login", "device", self._device)

    @property
    def has_issuer(self) -> bool:
        return isinstance(self._secret, IssuerCalls)

    @property
    def needs_request(self) -> bool:
        """Whether the next token takes a login or a renewal."""
        return not self.has_issuer and (not self._current or self._current["expires_at"] < self._api.nodes.clock.now() + 60_000)

    def forget_password(self) -> None:
        """Let a logout end this process too, once a refresh token has replaced the password."""
        if isinstance(self._secret, str) and self._current and "renewal" in self._current:
            self._secret = None

    def check_user(self, user: str) -> None:
        """Refuse an issuer's token for another user, who must not send the stored outbox."""
        if not (owner := self._store.all("user").get("id")):
            self._store.set("user", "id", user)
        elif owner != user:
            raise _other_user(user, owner)

    def confirm(self, token: str, user: str) -> None:
        """Take a token with the user that a node has named for it. Refuse it unless that user owns the stored data."""
        if not self._store.all("user") and user != self._user.rpartition("/")[2]:
            # The given name need not be the id, as for a visitor. The issuer's first token then stands for the owner.
            first = self._store.all("subject").get("first")
            if first and first != _subject_of(token) and self._store.all("outbox"):
                raise _other_user(user, self._user)
        self.check_user(user)
        self._confirmed = token

    async def authorized(self, request: Request) -> Any:
        """Make an HTTP request as the owner. Only the node knows whether a token has expired, so a refusal renews it once."""
        token = await self.own_token(must_renew=False)
        try:
            return await request(bearer(token))
        except AuthenticationError as error:
            if error.is_revoked and not self.has_issuer:
                raise
            return await request(bearer(await self.own_token(must_renew=True)))

    async def own_token(self, must_renew: bool) -> str:
        """Return a token of the owner. A node checks that of an issuer."""
        if not self.has_issuer:
            return await self.token(must_renew)
        if must_renew or not self._confirmed:
            token = await self.token()
            caller = await self._api.call("whoami", {}, bearer(token))
            if caller["namespace"] != (self._user.rpartition("/")[0] or "chat"):
                raise _other_user(f"{caller['namespace']}/{caller['user']}", self._user)
            self.confirm(token, caller["user"])
        return self._confirmed

    def cancel_issuer(self, reason: Exception) -> None:
        if isinstance(self._secret, IssuerCalls):
            self._secret.cancel(reason)

    async def _issue(self, issuer: IssuerCalls) -> str:
        token = await issuer.token()
        if not self._store.all("subject"):
            self._store.set("subject", "first", _subject_of(token))
        return token

    async def token(self, must_renew: bool = False) -> str:
        """Return a token for MQTT. That of an issuer may be another user's."""
        if isinstance(self._secret, IssuerCalls):
            return await self._issue(self._secret)
        async with self._renewing:
            if must_renew or not self._current or self.needs_request:
                # The broker accepts the stored refresh token until its successor is used, so the save comes first.
                renewed = await self._next()
                if not self._current:  # The store may have the token of other addresses.
                    self._store.delete("login", "token")
                    self._store.set("login", "addresses", self._addresses)
                self._store.set("login", "token", renewed)
                self._current = renewed
            return self._current["token"]

    async def raise_if_restore_is_due(self) -> None:
        """Offer the refresh token to a node with other data. Its refusal is temporary while it waits for a restore."""
        if self._current and "renewal" in self._current:
            with suppress(AuthenticationError, ForbiddenError):
                await self._post("renew", renewal=self._current["renewal"])

    async def refusal_of(self, token: str, text: str) -> AuthenticationError:
        """Ask the node whether a token that it has refused was revoked, which a CONNACK does not say."""
        refusal = AuthenticationError("unauthenticated", text)
        try:
            await self._api.call("whoami", {}, bearer(token))
        except MadangError as error:
            is_own = not self.has_issuer or self._store.all("subject").get("first") == _subject_of(token)
            refusal.is_revoked = is_own and isinstance(error, AuthenticationError) and error.is_revoked
        return refusal

    async def _next(self) -> Token:
        is_revoked = False
        if self._current and "renewal" in self._current:
            try:
                return await self._renew(self._current["renewal"])
            except (AuthenticationError, ForbiddenError) as error:
                if self._secret is None:
                    raise
                is_revoked = isinstance(error, AuthenticationError) and error.is_revoked
        if self._secret is None:
            raise AuthenticationError("unauthenticated", f"{self._user} is not logged in here; give Chat the password.")
        try:
            return await self._post("login", user=self._user, password=self._secret, device=self._device)
        except AuthenticationError as error:
            error.is_revoked = is_revoked  # The refusal of a password does not say that.
            raise

    async def _renew(self, renewal: str) -> Token:
        return await self._post("renew", renewal=renewal, rotate=True)

    async def _post(self, path: str, **body: object) -> Token:
        token: Token = await self._api.request("POST", f"/auth/{path}", {}, json=body)
        return token

    async def log_out(self) -> None:
        owner = self._store.all("user").get("id")
        self._store.clear()
        if owner and self.has_issuer:  # A repeat after a failure must not log another user out.
            self._store.set("user", "id", owner)
        with suppress(AuthenticationError):  # It has ended already, or the issuer has no token of the owner.
            await self.authorized(lambda headers: self._api.request("POST", "/auth/logout", headers, json={}))
        self.forget()

    def forget(self) -> None:
        """Delete the token and the user's data from the store."""
        self._store.delete("login", "token")
        self._store.clear()


def _other_user(user: str, owner: str) -> AuthenticationError:
    return AuthenticationError("unauthenticated", f"The token belongs to {user}, not {owner}; give each their own Chat.")


def _subject_of(token: str) -> object:
    """Return the claim sub, or None if the token is no JWT."""
    with suppress(ValueError, LookupError, TypeError):
        return json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))["sub"]
    return None
