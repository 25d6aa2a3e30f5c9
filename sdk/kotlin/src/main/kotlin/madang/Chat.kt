package madang

import kotlinx.coroutines.CancellationException
import kotlinx.coroutines.CoroutineExceptionHandler
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Job
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.SupervisorJob
import kotlinx.coroutines.cancel
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.flow.MutableStateFlow
import kotlinx.coroutines.flow.StateFlow
import kotlinx.coroutines.flow.asStateFlow
import kotlinx.coroutines.launch
import kotlinx.coroutines.sync.Mutex
import kotlinx.coroutines.sync.withLock
import kotlinx.coroutines.withContext
import madang.api.Call
import madang.api.ListedRoom
import java.net.URI

/** The chat of an app. Create one for the process; any thread can call it. It starts paused, with the stored login. */
class Chat internal constructor(
    url: String,
    store: Store,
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

    private val base = url.trimEnd('/').also {
        require(URI(it).scheme in listOf("http", "https")) { "url must be an address such as https://chat.example.com." }
    }
    private val api = Api(base, platform)
    private val ofUser = Section(store, "$base user/")
    private val login = Login(api, Section(secrets, "$base secret/"), platform, issuer)
    private val onFailure = CoroutineExceptionHandler { _, error -> connection.problem.value = error }
    private val scope: CoroutineScope = CoroutineScope(platform.dispatcher + SupervisorJob() + onFailure)
    private val connection: Connection = Connection(scope, platform, api, login)
    private val pushTokens = PushTokens(connection, Section(store, "$base push/"))
    private val shownRooms = MutableStateFlow(emptyList<ListedRoom>())
    private val shownUnsent = MutableStateFlow(0)
    private val switching = Mutex() // between users
    private var account: Account? = null
    private var running: Job? = null

    val status: StateFlow<Status> = connection.status.asStateFlow()
    val user: StateFlow<String?> = connection.user.asStateFlow()

    /** The user's rooms, with the newest messages first. */
    val rooms: StateFlow<List<ListedRoom>> = shownRooms.asStateFlow()

    /** The number of waiting items in the outbox. */
    val unsent: StateFlow<Int> = shownUnsent.asStateFlow()

    /** The newest failure that no caller gets: of the connection, the store or a push token. A new connection clears it. */
    val problem: StateFlow<Throwable?> = connection.problem.asStateFlow()

    init {
        scope.launch {
            try {
                ofUser.load<String>("name")?.takeIf { login.exists }?.let(::start)
            } finally {
                if (running == null) connection.status.value = Status.LOGGED_OUT
            }
            status.collect { if (it == Status.ONLINE) pushTokens.send() }
        }
    }

    /** Logs in as `name` or `namespace/name`, once. It deletes the data of another user. */
    suspend fun logIn(user: String, password: String? = null, device: String? = null): Unit = switchUser {
        val name = user.removePrefix("chat/")
        val token = login.create(name, password, device)
        stop()
        if (ofUser.load<String>("name") != name) forget()
        if (device != null && device != login.device) login.end(name)
        ofUser.save("name", name)
        login.keep(token, device)
        start(name)
        scope.launch { login.sendLogouts() }
    }

    /** Deletes the user's data and ends the login, with its pushes. Without a network, a later [resume] notifies the broker. */
    suspend fun logOut() = switchUser {
        stop()
        forget()
        connection.status.value = Status.LOGGED_OUT
        login.sendLogouts()
    }

    /** Connects at once, or checks the open connection. Call it in the foreground, and when the network changes there. */
    fun resume() = later {
        connection.isPaused = false
        login.sendLogouts()
    }

    /** Disconnects when the broker has answered all that is in flight, so that pushes begin. Call it in the background. */
    fun pause() = later {
        connection.isPaused = true
        account?.save()
    }

    /** Registers a token for pushes, for this login and all later ones. An empty token removes it. */
    fun setPushToken(provider: String, token: String) = later { pushTokens.set(provider, token) }

    /** Returns a room with its saved messages. It needs no network. */
    suspend fun open(room: String): Room {
        var opened: Room? = null
        try {
            return withContext(platform.dispatcher) {
                val current = account ?: throw loggedOut()
                Room(current.open(topicLevel(room)), current).also { opened = it }
            }
        } catch (cancelled: CancellationException) {
            opened?.close() // withContext has dropped its result
            throw cancelled
        }
    }

    /** Opens the room with another user. Its first message creates it. */
    suspend fun openDirect(other: String) =
        open(withContext(platform.dispatcher) { listOf(connection.me, other).sorted().joinToString("~", "dm~") })

    /** Makes a call of `Calls` once. It waits up to 15 s for a connection. */
    suspend fun <T> call(call: Call<T>): T = withContext(platform.dispatcher) { connection.online().call(call) }

    /** Saves the messages and disconnects. The login stays. */
    suspend fun close() = switchUser {
        stop()
        try {
            account?.save()
        } finally {
            scope.cancel()
            connection.status.value = Status.PAUSED
        }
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
            if (refusal.problem.revoked == true) forget() // a wrong clock or key must not delete the outbox
            connection.status.value = Status.LOGGED_OUT
        }
    }

    private suspend fun stop() = running?.cancelAndJoin()

    private fun forget() {
        ofUser.load<String>("name")?.let(login::end)
        account?.end()
        account = null
        connection.user.value = null
        ofUser.clear()
    }

    /** The change of the status usually closes the caller's screen, which must not cancel the rest. */
    private suspend fun <T> switchUser(work: suspend () -> T) =
        withContext(platform.dispatcher + NonCancellable) { switching.withLock { work() } }

    private fun later(work: suspend () -> Unit) {
        scope.launch { work() }
    }
}
