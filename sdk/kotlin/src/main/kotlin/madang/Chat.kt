package madang

import kotlinx.coroutines.CoroutineExceptionHandler
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Job
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.SupervisorJob
import kotlinx.coroutines.cancel
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.StateFlow
import kotlinx.coroutines.flow.asStateFlow
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.isActive
import kotlinx.coroutines.launch
import kotlinx.coroutines.sync.Mutex
import kotlinx.coroutines.sync.withLock
import kotlinx.coroutines.withContext
import madang.api.Call
import madang.api.ListedRoom

/** The chat of an app. Create one for the process; any thread can call it. It starts paused, with the stored login. */
class Chat internal constructor(
    urls: List<String>,
    private val store: Store,
    secrets: Store,
    private val savesMessages: Boolean,
    issuer: (suspend () -> String)?,
    private val platform: Platform,
) {
    /**
     * @param secrets keeps the refresh token, if you want it in a store that encrypts
     * @param issuer returns a valid token of your own issuer, for a login without a password
     */
    constructor(
        url: String,
        store: Store,
        secrets: Store = store,
        savesMessages: Boolean = true,
        issuer: (suspend () -> String)? = null,
    ) : this(url, store, secrets, savesMessages, issuer, Platform())

    /** @param urls addresses of one cluster, with the preferred one first. The chat learns more from its node. */
    constructor(
        urls: List<String>,
        store: Store,
        secrets: Store = store,
        savesMessages: Boolean = true,
        issuer: (suspend () -> String)? = null,
    ) : this(urls, store, secrets, savesMessages, issuer, Platform())

    /** @param proxyFallback false forbids a direct connection after an HTTP proxy has answered CONNECT with 403 or 405 */
    constructor(
        url: String,
        store: Store,
        secrets: Store = store,
        savesMessages: Boolean = true,
        proxyFallback: Boolean,
        issuer: (suspend () -> String)? = null,
    ) : this(url, store, secrets, savesMessages, issuer, Platform(proxyFallback))

    constructor(
        urls: List<String>,
        store: Store,
        secrets: Store = store,
        savesMessages: Boolean = true,
        proxyFallback: Boolean,
        issuer: (suspend () -> String)? = null,
    ) : this(urls, store, secrets, savesMessages, issuer, Platform(proxyFallback))

    internal constructor(
        url: String,
        store: Store,
        secrets: Store,
        savesMessages: Boolean,
        issuer: (suspend () -> String)?,
        platform: Platform,
    ) : this(listOf(url), store, secrets, savesMessages, issuer, platform)

    private val nodes = Nodes(urls, platform)
    private val lineage = Lineage(store, nodes)
    private val api = Api(nodes, platform)
    private val ofUser get() = Section(store, "${lineage.name} user/")
    private val ofPushes get() = Section(store, "${lineage.name} push/")
    private val login = Login(api, { Section(secrets, "${lineage.loginName} secret/") }, platform, issuer)
    private val onFailure = CoroutineExceptionHandler { _, error -> connection.problem.value = error }
    private val scope: CoroutineScope = CoroutineScope(platform.dispatcher + SupervisorJob() + onFailure)
    private val connection: Connection = Connection(scope, platform, api, login, lineage)
    private val pushTokens = PushTokens(connection) { ofPushes }
    private val shownRooms = MutableStateFlow(emptyList<ListedRoom>())
    private val shownUnsent = MutableStateFlow(0)
    private val switching = Mutex() // between users
    private var account: Account? = null
    private var running: Job? = null

    val status: StateFlow<Status> = connection.status.asStateFlow()
    val user: StateFlow<String?> = connection.user.asStateFlow()

    /** Whether the connected node is behind its cluster: new messages may be missing, and sent ones wait. */
    val isBehind: StateFlow<Boolean> = connection.failover.isBehind.asStateFlow()

    /** True while the chat waits because a busy node has turned it away. It tries again by itself. */
    val isBusy: StateFlow<Boolean> = connection.backoff.isBusy.asStateFlow()

    /** The user's rooms, with the newest messages first. */
    val rooms: StateFlow<List<ListedRoom>> = shownRooms.asStateFlow()

    /** The number of waiting items in the outbox. [logOut] drops them, so ask the user first. */
    val unsent: StateFlow<Int> = shownUnsent.asStateFlow()

    /** The newest failure that no caller gets: of the connection, the store or a push token. A new connection clears it. */
    val problem: StateFlow<Throwable?> = connection.problem.asStateFlow()

    init {
        scope.launch {
            try {
                lineage.load()
                if (lineage.isUnknown) findData() else startSaved()
            } finally {
                if (running == null && isActive) connection.status.value = Status.LOGGED_OUT
            }
            status.collect { if (it == Status.ONLINE) pushTokens.send() }
        }
    }

    /** Logs in as `name` or `namespace/name`, once. It deletes the data of another user. */
    suspend fun logIn(user: String, password: String? = null, device: String? = null): Unit = switchUser {
        val name = user.removePrefix("chat/")
        nodes.search()
        if (lineage.isOutdated) changeData() else lineage.update()
        val token = login.create(name, password, device)
        stop()
        if (ofUser.load<String>("name") != name) forget()
        if (device != null && device != login.device) login.end(name)
        ofUser.save("name", name)
        login.keep(token, device)
        ofUser.delete(NEEDS_LOGIN)
        start(name)
        scope.launch { sendLogouts() }
    }

    /** Deletes the user's data and ends the login, with its pushes. Without a network, a later [resume] notifies the broker. */
    suspend fun logOut() = switchUser {
        stop()
        forget()
        connection.status.value = Status.LOGGED_OUT
        sendLogouts()
    }

    /** Connects at once, or checks the open connection. Call it in the foreground, and when the network changes there. */
    fun resume() = later {
        connection.isPaused = false
        if (status.value == Status.LOGGED_OUT && lineage.isUnknown) findData()
        sendLogouts()
    }

    /** Disconnects when the broker has answered all that is in flight, so that pushes begin. Call it in the background. */
    fun pause() = later {
        connection.isPaused = true
        account?.save()
    }

    /** Registers a token for pushes, for this login and all later ones. An empty token removes it. */
    fun setPushToken(provider: String, token: String) = later { pushTokens.set(provider, token) }

    /** Returns a room with its saved messages. It needs no network. */
    suspend fun open(room: String): Room = opening(platform) {
        status.first { it != Status.STARTING }
        val current = account ?: throw loggedOut()
        Room(current.open(topicLevel(room)), current)
    }

    /** Opens the room with another user. Its first message creates it. */
    suspend fun openDirect(other: String): Room {
        status.first { it != Status.STARTING }
        return open(withContext(platform.dispatcher) { listOf(connection.me, other).sorted().joinToString("~", "dm~") })
    }

    /** Follows a user while you collect the flow. It has null without a connection, or if you may not see the user. */
    fun presence(user: String): Flow<Presence?> = connection.presences.of(topicLevel(user))

    /** Makes a call of `Calls` once. It waits up to 15 s for a connection. */
    suspend fun <T> call(call: Call<T>): T = withContext(platform.dispatcher) { connection.online().call(call) }

    /** Saves the messages and disconnects. The login stays. */
    suspend fun close() = switchUser {
        stop()
        try {
            account?.save()
        } finally {
            login.resetIssuer()
            scope.cancel()
            connection.status.value = Status.PAUSED
        }
    }

    /** Asks the node at a new address whether the store has its data under another name. */
    private suspend fun findData() {
        nodes.search()
        switchUser { if (lineage.isOutdated) changeData() }
    }

    /** Puts the data of the former lineage aside, and continues with that of the shown one. */
    private suspend fun changeData() {
        stop()
        if (!scope.isActive) return
        val formerPushes = ofPushes
        account?.save()
        endAccount()
        lineage.update()
        pushTokens.copyFrom(formerPushes)
        startSaved()
    }

    private fun startSaved() {
        val name = ofUser.load<String>("name")?.takeIf { login.exists && ofUser.load<Boolean>(NEEDS_LOGIN) != true }
        if (name != null) start(name) else connection.status.value = Status.LOGGED_OUT
    }

    /** A copy must not get the logouts, or the original would keep these logins. */
    private suspend fun sendLogouts() {
        if (!login.hasLogouts) return
        nodes.search()
        if (!lineage.isOutdated) login.sendLogouts()
    }

    private fun start(name: String) {
        connection.user.value = ofUser.load<String>("id") ?: name.substringAfter("/")
        val current = account ?: Account(connection, ofUser, savesMessages) { list, count ->
            shownRooms.value = list
            shownUnsent.value = count
        }
        account = current
        pushTokens.forgetSent()
        connection.showOffline()
        running = scope.launch {
            val refusal = connection.run(name.substringBefore("/", "chat"), current)
            if (refusal == null) {
                connection.showOffline()
                return@launch later { switchUser { changeData() } }
            }
            if (refusal.problem.revoked == true) forget() // a wrong clock or key must not delete the outbox
            if (login.exists && login.usesIssuer) ofUser.save(NEEDS_LOGIN, true)
            connection.status.value = Status.LOGGED_OUT
        }
    }

    private suspend fun stop() = running?.cancelAndJoin()

    private fun forget() {
        ofUser.load<String>("name")?.let(login::end)
        endAccount()
        ofUser.clear()
    }

    private fun endAccount() {
        login.resetIssuer()
        account?.end()
        account = null
        connection.user.value = null
    }

    /** The change of the status usually closes the caller's screen, which must not cancel the rest. */
    private suspend fun <T> switchUser(work: suspend () -> T) =
        withContext(platform.dispatcher + NonCancellable) { switching.withLock { work() } }

    private fun later(work: suspend () -> Unit) {
        scope.launch { work() }
    }
}
