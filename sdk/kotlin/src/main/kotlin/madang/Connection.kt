package madang

import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.channels.Channel
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.ensureActive
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.launch
import kotlinx.coroutines.withTimeoutOrNull
import madang.api.Calls
import madang.api.ListedRoom
import madang.api.string

/** Connection keeps a user connected (rules 2, 3 and 5 to 8 of docs/clients.md). */
internal class Connection(val scope: CoroutineScope, val platform: Platform, val api: Api, val login: Login) {
    interface Listener {
        val filters: List<String>

        fun identified(user: String)

        fun wentOnline(link: Link, rooms: List<ListedRoom>)

        fun received(packet: Packet)
    }

    val status = MutableStateFlow(Status.STARTING)
    val problem = MutableStateFlow<Throwable?>(null)
    val user = MutableStateFlow<String?>(null)
    val me get() = user.value.orEmpty()
    var link: Link? = null // while the chat is online
        private set
    private val wake = Channel<Unit>(Channel.CONFLATED)
    private var failures = 0
    var isPaused = true
        set(pauses) {
            field = pauses
            if (!pauses && status.value == Status.PAUSED) status.value = Status.OFFLINE
            link?.apply { closesWhenIdle = pauses } ?: wake.trySend(Unit)
            if (!pauses) link?.check()
        }

    /** Waits a while for a connection, so that a screen can show the failure. */
    suspend fun online(): Link {
        withTimeoutOrNull(15_000) { status.first { it != Status.OFFLINE } }
        return link ?: throw if (status.value == Status.LOGGED_OUT) loggedOut() else offline("the chat is ${status.value}")
    }

    fun showOffline() {
        status.value = if (isPaused) Status.PAUSED else Status.OFFLINE
    }

    /** Connects again and again, and returns the refusal that has ended the login. */
    suspend fun run(namespace: String, listener: Listener): MadangException {
        while (true) {
            wake.tryReceive()
            val error = if (isPaused) null else runCatching { serve(namespace, listener, mustRenew = false) }.exceptionOrNull()
            currentCoroutineContext().ensureActive()
            problem.value = error
            if (error is MadangException.Unauthenticated) return error
            if (error is MadangException.Forbidden) return error
            showOffline()
            val ms = if (isPaused) Long.MAX_VALUE else platform.randomUpTo(minOf(30_000L, 500L shl minOf(failures++, 6)))
            withTimeoutOrNull(ms) { wake.receive() }
        }
    }

    private suspend fun serve(namespace: String, listener: Listener, mustRenew: Boolean) {
        val token = login.token(mustRenew)
        val held = ArrayDeque<Packet>() // until the list of rooms is there
        val next = Link(scope, platform, api.url, namespace, { api.readEntries(it, login.token()) }) {
            if (link ==
                null
            ) {
                held += it
            } else {
                received(it, listener)
            }
        }
        val connack: Connack
        try {
            connack = next.open(token)
            if (connack.reason == 0) {
                goOnline(next, listener)
                while (held.isNotEmpty()) received(held.removeAt(0), listener)
                next.closesWhenIdle = isPaused
                val reason = next.closed.await()
                // Own work that has failed, as on a full disk, will fail again.
                if (reason == null || (reason as? MadangException)?.code == "offline") failures = 0
                if (reason == null) return
                // Only the next CONNECT shows whether the login has ended.
                throw if (reason is MadangException && !reason.isTemporary) offline(reason) else reason
            }
        } finally {
            link = null
            next.close()
        }
        if (connack.reason == SERVER_MOVED) api.follow(connack.server.replaceFirst("ws", "http").removeSuffix("/mqtt"))
        if (connack.reason !in REFUSED_LOGIN) throw offline(connack.text)
        if (mustRenew) throw failure(401, "unauthenticated", connack.text)
        serve(namespace, listener, mustRenew = true)
    }

    private suspend fun goOnline(next: Link, listener: Listener) {
        next.subscribe(listOf("me/#") + listener.filters + "rooms/+/head")
        val home = next.call(Calls.home())
        listener.identified(home.user.user)
        val rooms = home.rooms.toMutableList()
        var after = home.next.takeIf { home.more }
        while (after != null) {
            val page = next.call(Calls.roomsList(sort = "newest", limit = 1000, after = after))
            rooms += page.rooms
            after = page.next.takeIf { page.more }
        }
        link = next
        listener.wentOnline(next, rooms)
        problem.value = null
        status.value = Status.ONLINE
    }

    private fun received(packet: Packet, listener: Listener) {
        if (packet.kind == "me/error" && packet.event.string("code") == "token_expiring") {
            link?.apply { scope.launch { call(Calls.authRenew(token = login.token(mustRenew = true))) } }
        }
        listener.received(packet)
    }
}

private const val SERVER_MOVED = 0x9D
private val REFUSED_LOGIN = listOf(0x86, 0x87, 0x8A)
