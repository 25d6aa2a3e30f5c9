package madang.sample

import android.app.Application
import madang.Chat
import madang.android.SqliteStore
import java.io.File

/** ChatApp owns the one [Chat] of the process, so no screen and no rotation opens another connection. */
open class ChatApp : Application() {
    lateinit var chat: Chat
        private set
    open val serverUrl get() = getString(R.string.server_url)

    override fun onCreate() {
        super.onCreate()
        // A backup must not take the login to another phone.
        chat = Chat(serverUrl, SqliteStore(File(noBackupFilesDir, "chat.db")))
        Foreground(chat).watch(this)
    }
}
