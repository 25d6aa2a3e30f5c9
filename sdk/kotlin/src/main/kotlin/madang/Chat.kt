package madang

import kotlinx.coroutines.CoroutineExceptionHandler
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Job
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.SupervisorJob
import kotlinx.coroutines.cancel
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.StateFlow
import kotlinx.coroutines.flow.asStateFlow
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.isActive
import kotlinx.coroutines.launch
import kotlinx.coroutines.sync.Mutex
import kotlinx.coroutines.sync.withLock
import kotlinx.coroutines.withContext
import madang.api.Call
import madang.api.Calls
import madang.api.ListedRoom
import madang.api.jsonOf
import java.net.URLEncoder

/** The chat of an app. Create one for the process; any thread can call it. It starts paused, with the stored login. */
class Chat internal constructor(
    urls: List<String>,
    private val store: Store,
    secrets: Store,
    private val savesMessages: Boolean,
    issuer: (suspend () -> String)?,
    private val platform: Platform,
) : ChatApi {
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

    /** @param proxyFallback true allows a direct connection after an HTTP proxy has answered CONNECT with 403 or 405 */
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
    private val ofGuest get() = Section(store, "${lineage.name} guest/")
    private val ofLogin get() = if (login.isGuest) ofGuest else ofUser
    private val ofPushes get() = Section(store, "${lineage.name} push/")
    private val login = Login(api, { Section(secrets, "${lineage.loginName} secret/") }, platform, issuer)
    private val onFailure = CoroutineExceptionHandler { _, error -> connection.problem.value = error }
    private val scope: CoroutineScope = CoroutineScope(platform.dispatcher + SupervisorJob() + onFailure)
    private val connection: Connection = Connection(scope, platform, api, login, lineage)
    private val pushTokens = PushTokens(connection) { ofPushes }
    private val overview = Overview(platform.nodeClock)
    private val switching = Mutex() // between users
    private var account: Account? = null
    private var running: Job? = null

    override val status: StateFlow<Status> = connection.status.asStateFlow()
    override val user: StateFlow<String?> = connection.user.asStateFlow()
    override val isGuest: StateFlow<Boolean> = connection.isGuest.asStateFlow()

    /** Whether the connected node is behind its cluster: new messages may be missing, and sent ones wait. */
    override val isBehind: StateFlow<Boolean> = connection.failover.isBehind.asStateFlow()

    /** True while the chat waits because a busy node has turned it away. It tries again by itself. */
    override val isBusy: StateFlow<Boolean> = connection.backoff.isBusy.asStateFlow()

    /** The user's rooms, with the newest messages first. */
    override val rooms: StateFlow<List<ListedRoom>> = overview.rooms.asStateFlow()

    /** The rooms with their outbox: pinned ones first, then by their newest sent or unsent message. */
    override val roomList: StateFlow<List<RoomRow>> = overview.rows.asStateFlow()

    /** The number for the app's icon, which follows the notification settings of each room. */
    override val badge: StateFlow<Long> = overview.badge.asStateFlow()

    /** The number of waiting items in the outbox. [logOut] drops them, so ask the user first. */
    override val unsent: StateFlow<Int> = overview.unsent.asStateFlow()

    /** The newest failure that no caller gets: of the connection, the store or a push token. A new connection clears it. */
    override val problem: StateFlow<Throwable?> = connection.problem.asStateFlow()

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
        findCluster()
        val token = login.create(name, password, device)
        stop()
        forgetGuest()
        if (ofUser.load<String>("name") != name) forget()
        if (device != null && device != login.device) login.end(name)
        ofUser.save("name", name)
        login.keep(token, device)
        ofUser.delete(NEEDS_LOGIN)
        start(name)
        scope.launch { sendLogouts() }
    }

    override suspend fun logIn(user: String, password: String) = logIn(user, password, device = null)

    /** Registers a user and logs in. The node's `auth.register` decides whether that needs a [registrationToken]. */
    override suspend fun signUp(user: String, password: String, name: String?, registrationToken: String?) {
        val body = jsonOf("user" to user, "password" to password, "name" to name, "token" to registrationToken)
        withContext(platform.dispatcher) { api.post("/users", body) }
        logIn(user, password)
    }

    /** Reads public rooms without an account, until a [logIn]. A user's login is revoked, but the outbox stays for that user. */
    override suspend fun logInAsGuest(): Unit = switchUser {
        if (isGuest.value && status.value != Status.LOGGED_OUT) return@switchUser
        findCluster()
        val (token, id) = login.createGuest()
        stop()
        account?.save()
        forgetGuest()
        endLogin()
        ofGuest.save("name", GUEST_NAME)
        ofGuest.save("id", id)
        login.keepGuest(token)
        start(GUEST_NAME)
        scope.launch { sendLogouts() }
    }

    /** Sets the user's profile picture from a JPEG, PNG, GIF or WebP file. null removes it. It needs a network. */
    override suspend fun setAvatar(picture: ByteArray?): Unit = withContext(platform.dispatcher) {
        status.first { it != Status.STARTING }
        val owner = account?.owner ?: throw loggedOut()
        val me = connection.me
        if (picture == null) {
            call(Calls.userAvatarRemove(user = me))
        } else {
            owner.authorized { api.upload("/users/${URLEncoder.encode(me, "UTF-8")}/avatar", it, AVATAR_TYPE, picture) }
        }
    }

    /** Returns the absolute URL for the `avatar` of a user, a peer or a sender. It needs no login. */
    override fun avatarUrl(avatar: String) = if (avatar.startsWith("/")) nodes.url + avatar else avatar

    /** Deletes the user's data and ends the login, with its pushes. Without a network, a later [resume] notifies the broker. */
    override suspend fun logOut() = switchUser {
        stop()
        forgetGuest()
        forget()
        connection.status.value = Status.LOGGED_OUT
        sendLogouts()
    }

    /** Connects at once, or checks the open connection. Call it in the foreground, and when the network changes there. */
    override fun resume() = later {
        connection.isPaused = false
        if (status.value == Status.LOGGED_OUT && lineage.isUnknown) findData()
        sendLogouts()
    }

    /** Disconnects when the broker has answered all that is in flight, so that pushes begin. Call it in the background. */
    override fun pause() = later {
        connection.isPaused = true
        account?.save()
    }

    /** Registers a token for pushes, for this login and all later ones. An empty token removes it. */
    fun setPushToken(provider: String, token: String) = later { pushTokens.set(provider, token) }

    /** Returns a room with its saved messages. It needs no network. */
    override suspend fun open(room: String): Room = opening(platform) {
        status.first { it != Status.STARTING }
        val current = account ?: throw loggedOut()
        Room(current.open(topicLevel(room)), current)
    }

    /** Opens the room with another user. Its first message creates it. */
    override suspend fun openDirect(other: String): Room {
        status.first { it != Status.STARTING }
        return open(withContext(platform.dispatcher) { listOf(connection.me, other).sorted().joinToString("~", "dm~") })
    }

    /** Follows a user while you collect the flow. It has null without a connection, or if you may not see the user. */
    override fun presence(user: String): Flow<Presence?> = connection.presences.of(topicLevel(user))

    /** Makes a call of `Calls` once. It waits up to 15 s for a connection. */
    override suspend fun <T> call(call: Call<T>): T = withContext(platform.dispatcher) { connection.online().call(call) }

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

    /** Selects the stored data of the cluster that is about to get a login. */
    private suspend fun findCluster() {
        nodes.search()
        if (lineage.isOutdated) changeData() else lineage.update()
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
        val name = ofLogin.load<String>("name")?.takeIf { login.exists && ofLogin.load<Boolean>(NEEDS_LOGIN) != true }
        if (name != null) start(name) else connection.status.value = Status.LOGGED_OUT
    }

    /** A copy must not get the logouts, or the original would keep these logins. */
    private suspend fun sendLogouts() {
        if (!login.hasLogouts) return
        nodes.search()
        if (!lineage.isOutdated) login.sendLogouts()
    }

    private fun start(name: String) {
        connection.user.value = ofLogin.load<String>("id") ?: name.substringAfter("/")
        connection.isGuest.value = login.isGuest
        val current = account ?: Account(connection, ofLogin, savesMessages, overview)
        account = current
        pushTokens.forgetSent()
        connection.showOffline()
        running = scope.launch {
            val refusal = connection.run(name.substringBefore("/", "chat"), current)
            if (refusal == null) {
                connection.showOffline()
                return@launch later { switchUser { changeData() } }
            }
            // A wrong clock or key must not delete the outbox.
            if (refusal.problem.revoked == true) {
                if (login.isGuest) forgetGuest() else forget()
            }
            if (login.exists && login.usesIssuer) ofUser.save(NEEDS_LOGIN, true)
            connection.status.value = Status.LOGGED_OUT
        }
    }

    private suspend fun stop() = running?.cancelAndJoin()

    private fun forget() {
        endLogin()
        ofUser.clear()
    }

    private fun endLogin() {
        ofUser.load<String>("name")?.let(login::end)
        endAccount()
    }

    /** Deletes a guest's login and data, and leaves those of the user who was logged in before. */
    private fun forgetGuest() {
        if (login.isGuest) {
            login.end(GUEST_NAME)
            endAccount()
        }
        ofGuest.clear()
    }

    private fun endAccount() {
        login.resetIssuer()
        account?.end()
        account = null
        connection.user.value = null
        connection.isGuest.value = false
    }

    /** The change of the status usually closes the caller's screen, which must not cancel the rest. */
    private suspend fun <T> switchUser(work: suspend () -> T) =
        withContext(platform.dispatcher + NonCancellable) { switching.withLock { work() } }

    private fun later(work: suspend () -> Unit) {
        scope.launch { work() }
    }
}
