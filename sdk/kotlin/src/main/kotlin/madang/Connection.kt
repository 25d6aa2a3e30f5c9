package madang

import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Job
import kotlinx.coroutines.channels.Channel
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.delay
import kotlinx.coroutines.ensureActive
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.launch
import kotlinx.coroutines.withTimeoutOrNull
import kotlinx.coroutines.yield
import kotlinx.serialization.json.JsonObject
import madang.api.Call
import madang.api.Calls
import madang.api.Problem
import madang.api.decode
import madang.api.isTrue
import madang.api.string

/** Connection keeps a user connected (rules 2, 3 and 5 to 8 of docs/build/clients.md). */
internal class Connection(
    val scope: CoroutineScope,
    val platform: Platform,
    val api: Api,
    val login: Login,
    private val lineage: Lineage,
) {
    interface Listener {
        val filters: List<String>
        val hasUnsent: Boolean
        val syncToken: String?
        val owner: Owner

        fun sendOutbox()

        /** Gets each packet at once, while [received] waits for the list of rooms. */
        fun answered(packet: Packet)

        fun wentOnline(link: Link, update: ListUpdate)

        fun listed(update: ListUpdate)

        fun received(packet: Packet)
    }

    val status = MutableStateFlow(Status.STARTING)
    val problem = MutableStateFlow<Throwable?>(null)

    /** Why the newest connection lacks a subscription. It remains the [problem] when that connection goes online. */
    private var filterError: MadangException? = null
    val user = MutableStateFlow<String?>(null)
    val isGuest = MutableStateFlow(false)
    val me get() = user.value.orEmpty()
    var link: Link? = null // while the chat is online
        private set
    var identifiedLink: Link? = null // the open connection, once its user is certain
        private set
    val presences = UserPresences(this)
    val failover = Failover(platform, api, login)
    val backoff = Backoff(platform)
    private val nodes = api.nodes
    private val wake = Channel<Unit>(Channel.CONFLATED)
    private val resumed = Channel<Unit>(Channel.CONFLATED)
    private val hurried = Channel<Unit>(Channel.CONFLATED)
    private var opening: Job? = null // It watches an attempt until its CONNACK.
    private var patience = RESUMED_PATIENCE
    private var idleJitter = 0L // range of the pause in ms after an idle chat has lost its connection; otherwise 0
    var endedAccounts = 0
    private var issued: String? = null // The attempts share an issuer's token until a start is complete.
    var isPaused = true
        set(pauses) {
            field = pauses
            if (!pauses && status.value == Status.PAUSED) status.value = Status.OFFLINE
            link?.apply { closesWhenIdle = pauses } ?: wake.trySend(Unit)
            if (!pauses) link?.pulse?.check() ?: resumed.trySend(Unit)
        }

    /** Shortens the back-off after an action of the user. */
    fun hurry() {
        if (link == null) hurried.trySend(Unit)
    }

    /** Waits a while for a connection, so that a screen can show the failure. */
    suspend fun online(): Link {
        val endedBefore = endedAccounts
        hurry()
        withTimeoutOrNull(15_000) { status.first { it != Status.OFFLINE && it != Status.STARTING } }
        if (endedAccounts != endedBefore) throw loggedOut() // The connection may be the next user's.
        return link ?: throw if (status.value == Status.LOGGED_OUT) loggedOut() else offline("the chat is ${status.value}")
    }

    fun showOffline() {
        status.value = if (isPaused) Status.PAUSED else Status.OFFLINE
    }

    /** Connects again and again, and returns the refusal that has ended the login. null means that the address has other data. */
    suspend fun run(namespace: String, listener: Listener): MadangException? = try {
        keepConnected(namespace, listener)
    } finally {
        backoff.isBusy.value = false
    }

    private suspend fun keepConnected(namespace: String, listener: Listener): MadangException? {
        issued = null
        while (true) {
            listOf(wake, resumed, hurried).forEach { it.tryReceive() }
            idleJitter = 0
            var error = if (isPaused) null else runCatching { attempt(namespace, listener) }.exceptionOrNull()
            currentCoroutineContext().ensureActive()
            if (lineage.isOutdated) error = login.temporaryRefusal() ?: return null
            problem.value = error
            if (error is MadangException.Unauthenticated) return error
            if (error is MadangException.Forbidden) return error
            var ms = if (isPaused && error == null) 0 else backoff.drawPause(error, idleJitter)
            do {
                showOffline()
                if (isPaused) wake.receive() else backOff(ms)
                ms = backoff.heldFor
            } while (ms > 0)
        }
    }

    private suspend fun backOff(ms: Long) = withTimeoutOrNull(ms) {
        val shortcut = launch {
            if (idleJitter == 0L) delay(HURRIED_PAUSE)
            hurried.receive()
            wake.trySend(Unit)
        }
        wake.receive()
        shortcut.cancel()
    }

    /** Serves one connection. A resume ends a slow opening, which may wait on a network that has gone. */
    private suspend fun attempt(namespace: String, listener: Listener): Unit = coroutineScope {
        opening = launch {
            delay(patience)
            resumed.receive()
            patience *= 2 // Frequent resumes must not starve a slow link.
            nodes.failed(nodes.url)
            throw offline("the network has changed")
        }
        serve(namespace, listener, mustRenew = false)
    }

    private suspend fun serve(namespace: String, listener: Listener, mustRenew: Boolean) {
        val mustSearch = mustRenew || login.needsRenewal || lineage.isOutdated // a copy would refuse the renewal
        if (mustSearch) nodes.search() else nodes.reach()
        saveNodes()
        val token = issued.takeUnless { mustRenew } ?: login.token(mustRenew, tries = 1)
        issued = token.takeIf { login.usesIssuer }
        val sync = ListSync()
        val held = ArrayDeque<() -> Unit>() // until the list of rooms is there
        val overHttp: suspend (Call<*>) -> JsonObject = { call -> listener.owner.authorized { api.readEntries(call, it) } }
        val next = Link(scope, platform, api, nodes.url, namespace, overHttp) {
            if (it.kind == "me/node") failover.isBehind.value = it.event.isTrue("behind")
            listener.answered(it)
            val update = sync.received(it)
            val handle = { if (update != null) listener.listed(update) else received(it, listener) }
            if (link == null) held += handle else handle()
        }
        val connack: Connack
        try {
            connack = next.open(token)
            if (connack.reason == 0) {
                opening?.cancel()
                patience = RESUMED_PATIENCE
                next.scope.launch { failover.watch(next) }
                goOnline(next, token, connack, sync, listener)
                while (held.isNotEmpty()) held.removeAt(0).invoke()
                return stayOnline(next, connack, listener)
            }
        } catch (error: MadangException) {
            // The token of another namespace connects, but may use no topic of this one.
            if (link == null && next.wasDenied && login.usesIssuer) listener.owner.verify(token)
            if (link == null) nodes.failed(next.url)
            throw error
        } finally {
            link = null
            identifiedLink = null
            next.close()
            failover.isBehind.value = false
            next.referral?.let(nodes::refer)
        }
        if (connack.code == "suspended") throw failure(503, "suspended", connack.text)
        if (connack.reason !in REFUSED_LOGIN) {
            nodes.failed(next.url)
            if (connack.reason == SERVER_MOVED) nodes.follow(httpUrl(connack.server))
            if (connack.reason == USE_ANOTHER_SERVER) nodes.refer(Referral(connack.server))
            val areAllFull = connack.reason == USE_ANOTHER_SERVER && backoff.refersAgain(next.url)
            throw if (areAllFull || connack.reason in BUSY_REASONS) busy(connack.text) else offline(connack.text)
        }
        if (mustRenew) throw failure(401, "unauthenticated", connack.text)
        serve(namespace, listener, mustRenew = true)
    }

    /** Saves what the nodes have shown, or ends the connection if that is another lineage. */
    private fun saveNodes() {
        if (lineage.isOutdated) throw offline("${nodes.url} has other data")
        lineage.update()
    }

    private suspend fun stayOnline(open: Link, connack: Connack, listener: Listener) {
        open.closesWhenIdle = isPaused
        open.scope.launch { learnNodes() }
        val reason = open.closed.await()
        if (open.wasLostWhileIdle && !listener.hasUnsent) idleJitter = idleJitterOf(connack.reconnectJitter)
        if (open.pulse.hasWitness) wake.trySend(Unit) // The network works, so there is no back-off.
        nodes.isDoubtful = if (reason == null) open.url !in nodes.given else !open.pulse.hasWitness
        // Own work that has failed, as on a full disk, will fail again.
        if (reason == null || (reason as? MadangException)?.code == "offline") backoff.resetPause()
        if (reason == null) return
        // Only the next CONNECT shows whether the login has ended.
        throw if (reason is MadangException && !reason.isTemporary) offline(reason) else reason
    }

    private suspend fun learnNodes() {
        if (nodes.learned.isNotEmpty()) delay(SHORTEST_LEARNING_DELAY + platform.randomUpTo(LEARNING_JITTER))
        var ms = 5000L
        while (true) {
            ms = if (nodes.search()) LEARNING_INTERVAL else minOf(2 * ms, LEARNING_INTERVAL)
            saveNodes()
            delay(ms)
        }
    }

    private fun identify(next: Link, listener: Listener, token: String, user: String? = null) {
        if (user != null) listener.owner.confirm(token, user)
        identifiedLink = next
        listener.sendOutbox()
    }

    private suspend fun goOnline(next: Link, token: String, connack: Connack, sync: ListSync, listener: Listener) {
        if (!nodes.accepts(next.url, connack.lineage)) throw offline("${next.url} has other data")
        nodes.worked(next.url)
        saveNodes()
        next.pulse.startWait = START_WAIT
        val ofList = if (isGuest.value) null else sync.start(connack, listener.syncToken)
        val filters = listOf("me/#") + listener.filters + listOfNotNull(ofList)
        filterError = null
        next.startSubscriptions(filters)
        if (!login.usesIssuer) identify(next, listener, token)
        next.subscribe(filters)
        if (login.usesIssuer && listener.hasUnsent) identify(next, listener, token, next.call(Calls.whoami()).user)
        yield() // the outbox goes first
        val update = sync.load(next, isGuest.value) { identify(next, listener, token, it) }
        next.pulse.startWait = 0
        backoff.completeStart()
        issued = null
        link = next
        listOf(wake, hurried).forEach { it.tryReceive() }
        presences.wentOnline(next)
        listener.wentOnline(next, update)
        problem.value = filterError
        status.value = Status.ONLINE
    }

    private suspend fun renew(open: Link, owner: Owner) {
        val token = login.token(mustRenew = true)
        open.callWithRetries(Calls.authRenew(token = token)).getOrThrow() // The node refuses the token of another user.
        owner.confirm(token, me)
    }

    private fun received(packet: Packet, listener: Listener) {
        if (packet.kind == "me/error" && packet.event.string("code") == "token_expiring" && !isGuest.value) {
            link?.apply { scope.launch { renew(this@apply, listener.owner) } }
        }
        if (packet.kind == "me/error" && isOverFilterLimit(packet.event)) {
            filterError = packet.event.decode<Problem>().toException()
            problem.value = filterError
        }
        if (packet.kind == "users/presence") presences.received(packet) else listener.received(packet)
    }

    /** A refusal of me/changes loses nothing, because [ListSync] then follows the list in another way. */
    private fun isOverFilterLimit(error: JsonObject): Boolean {
        val isOfList = error.string("topic").orEmpty().endsWith("/me/changes")
        return error.string("op") == "subscribe" && error.string("code") == "limit" && !isOfList
    }
}

private const val LEARNING_INTERVAL = 3_600_000L
private const val SHORTEST_LEARNING_DELAY = 60_000L // GET /connect costs a handshake, so it waits until a crowd is in.
private const val LEARNING_JITTER = 240_000L
private const val SERVER_MOVED = 0x9D
private val REFUSED_LOGIN = listOf(0x86, 0x87, 0x8A)
