package madang

import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.StateFlow
import madang.api.Call
import madang.api.ListedMember
import madang.api.ListedRoom
import java.io.Closeable

// Released methods with default arguments appear here as overloads, because an override would lose its compiled defaults.

/** What a view model needs of a [Chat], so that its tests can use a fake. */
interface ChatApi {
    val status: StateFlow<Status>
    val user: StateFlow<String?>
    val isGuest: StateFlow<Boolean>
    val isBehind: StateFlow<Boolean>
    val isBusy: StateFlow<Boolean>
    val rooms: StateFlow<List<ListedRoom>>
    val roomList: StateFlow<List<RoomRow>>
    val badge: StateFlow<Long>
    val unsent: StateFlow<Int>
    val problem: StateFlow<Throwable?>

    suspend fun logIn(user: String, password: String)

    suspend fun signUp(user: String, password: String, name: String? = null, registrationToken: String? = null)

    suspend fun logInAsGuest()

    suspend fun logOut()

    suspend fun setAvatar(picture: ByteArray?)

    fun avatarUrl(avatar: String): String

    fun resume()

    fun pause()

    suspend fun open(room: String): RoomApi

    suspend fun openDirect(other: String): RoomApi

    fun presence(user: String): Flow<Presence?>

    suspend fun <T> call(call: Call<T>): T
}

/** The actions on messages that a [Room] and a [Feed] share. */
interface MessageActions {
    suspend fun send(text: String)

    suspend fun send(draft: Draft)

    suspend fun sendFiles(attachments: List<Attachment>, draft: Draft = Draft())

    suspend fun edit(message: Message, text: String)

    suspend fun delete(message: Message)

    suspend fun react(message: Message, emoji: String)

    suspend fun removeReaction(message: Message, emoji: String)

    suspend fun retry(message: Message)

    suspend fun discard(message: Message)

    suspend fun cancel(message: Message): Boolean

    fun markRead(message: Message)

    suspend fun readPending(message: Message, index: Int): ByteArray?

    suspend fun preview(fileId: String): ByteArray?

    suspend fun fileUrl(fileId: String): String?
}

/** What a view model needs of a [Room]. */
interface RoomApi :
    MessageActions,
    Closeable {
    val id: String
    val messages: StateFlow<List<Message>>
    val isCurrent: StateFlow<Boolean>
    val typing: StateFlow<Set<String>>
    val online: StateFlow<Online>
    val viewers: StateFlow<Long>
    val cheers: Flow<Map<String, Long>>
    val receipts: StateFlow<Receipts>
    val details: StateFlow<RoomDetails>
    val members: StateFlow<List<ListedMember>>
    val problem: StateFlow<MadangException?>

    suspend fun openFeed(start: FeedStart = FeedStart.Newest): FeedApi

    suspend fun loadOlder(): Boolean

    fun type()

    fun cheer(name: String)
}

/** What a view model needs of a [Feed]. */
interface FeedApi :
    MessageActions,
    Closeable {
    val messages: StateFlow<List<Message>>
    val hasOlder: StateFlow<Boolean>
    val hasNewer: StateFlow<Boolean>
    val isCurrent: StateFlow<Boolean>
    val firstUnread: StateFlow<Long?>

    suspend fun loadOlder(): Boolean

    suspend fun loadNewer(): Boolean

    suspend fun jumpToNewest()
}
