package app

import android.app.Activity
import android.content.Intent
import android.graphics.Bitmap
import android.graphics.Canvas
import android.net.ConnectivityManager
import android.net.Uri
import android.os.Looper
import android.os.SystemClock
import android.view.View
import android.view.View.MeasureSpec.EXACTLY
import android.view.View.MeasureSpec.makeMeasureSpec
import android.view.ViewGroup
import android.widget.EditText
import android.widget.ListView
import android.widget.TextView
import android.widget.Toolbar
import kotlinx.coroutines.runBlocking
import madang.sample.ChatApp
import madang.sample.R
import org.junit.Assert.assertEquals
import org.robolectric.Robolectric
import org.robolectric.RuntimeEnvironment
import org.robolectric.Shadows.shadowOf
import org.robolectric.android.controller.ActivityController
import java.io.File
import java.time.Duration

/** TestApp is the sample with the address of the [Radio]. */
class TestApp : ChatApp() {
    override val serverUrl get() = System.getProperty("madang.radio")!!
    private val callbacks = ArrayList<ActivityLifecycleCallbacks>()

    override fun registerActivityLifecycleCallbacks(callback: ActivityLifecycleCallbacks) {
        callbacks += callback
        super.registerActivityLifecycleCallbacks(callback)
    }

    /** Leaves only the files, as the end of a process does. */
    fun end() {
        runBlocking { chat.close() }
        callbacks.forEach(::unregisterActivityLifecycleCallbacks)
        shadowOf(getSystemService(ConnectivityManager::class.java)).networkCallbacks.clear()
    }
}

/** Runs the main thread until [read] returns the wanted value. */
fun <T> shows(want: T, read: () -> T) {
    val deadline = System.nanoTime() + 60_000_000_000
    do {
        shadowOf(Looper.getMainLooper()).idleFor(Duration.ofMillis(20))
        if (read() == want) return
        Thread.sleep(10)
    } while (System.nanoTime() < deadline)
    assertEquals(want, read())
}

/** Phone does what Android and a finger do to the sample. */
class Phone {
    val app = RuntimeEnvironment.getApplication() as TestApp
    private val stack = ArrayList<ActivityController<out Activity>>()
    val screen: Activity get() = stack.last().get()
    val toolbar get() = view<Toolbar>(R.id.toolbar).run { listOfNotNull(title, subtitle).joinToString(" | ") }

    init {
        SystemClock.setCurrentTimeMillis(System.currentTimeMillis()) // Robolectric's own clock begins in 1970
    }

    fun <T : View> view(id: Int): T = screen.findViewById(id)

    fun text(id: Int) = "${view<TextView>(id).text}"

    fun type(id: Int, text: String) = view<EditText>(id).setText(text)

    fun tap(id: Int) = check(view<View>(id).run { isEnabled && performClick() })

    /** Returns the visible texts with these ids, for each row on the screen. Times of day are left out. */
    fun rows(vararg ids: Int): List<String> = view<ViewGroup>(R.id.list).run { List(childCount, ::getChildAt) }.map { row ->
        val texts = ids.map { row.findViewById<TextView>(it) }.filter { it.isShown }
        texts.map { it.text.replace(TIME, "") }.filter { it.isNotEmpty() }.joinToString(" | ")
    }

    fun tapRow(position: Int) = view<ListView>(R.id.list).run { performItemClick(null, position, getItemIdAtPosition(position)) }

    /** Moves the list at once, as a finger does, so that no update can come before the layout. */
    fun scrollTo(position: Int) = view<ListView>(R.id.list).run {
        setSelection(position)
        measure(makeMeasureSpec(width, EXACTLY), makeMeasureSpec(height, EXACTLY))
        layout(left, top, right, bottom)
    }

    /** Answers the system's picker, which covers the app while the user chooses. */
    fun pick(picture: ByteArray) {
        val request = shadowOf(app).nextStartedActivity
        assertEquals(Intent.ACTION_GET_CONTENT to "image/*", request.action to request.type)
        toBackground()
        val uri = Uri.parse("content://media/picker/${picture.contentHashCode()}")
        shadowOf(app.contentResolver).registerInputStream(uri, picture.inputStream())
        shadowOf(screen).receiveResult(request, Activity.RESULT_OK, Intent().setData(uri))
        toForeground()
    }

    fun launch() = start(app.packageManager.getLaunchIntentForPackage(app.packageName)!!)

    /** Waits until the app starts a screen, and shows that. */
    fun follow(next: Class<out Activity>) {
        shows(next.name) { shadowOf(app).peekNextStartedActivity()?.component?.className }
        start(shadowOf(app).nextStartedActivity)
    }

    private fun start(intent: Intent) {
        val former = stack.lastOrNull()?.pause()
        val next = Robolectric.buildActivity(Class.forName(intent.component!!.className).asSubclass(Activity::class.java), intent)
        next.setup()
        former?.stop()
        if (intent.flags and Intent.FLAG_ACTIVITY_CLEAR_TASK != 0) destroyScreens()
        stack += next
    }

    fun goBack() {
        val top = stack.removeAt(stack.lastIndex).pause()
        toForeground()
        top.stop().destroy()
    }

    fun configure(qualifiers: String) {
        RuntimeEnvironment.setQualifiers(qualifiers)
        stack.last().configurationChange().visible()
    }

    fun toBackground() = stack.last().pause().stop()

    fun toForeground() = stack.last().restart().resume()

    fun findNetwork() = shadowOf(app.getSystemService(ConnectivityManager::class.java)).networkCallbacks.forEach {
        it.onAvailable(app.getSystemService(ConnectivityManager::class.java).activeNetwork!!)
    }

    /** Ends the app in the background, and starts it from its files. */
    fun restart() {
        destroyScreens()
        app.end()
        app.onCreate()
        launch()
    }

    private fun destroyScreens() {
        stack.forEach { it.destroy() }
        stack.clear()
    }

    fun screenshot(name: String) {
        shadowOf(Looper.getMainLooper()).idleFor(Duration.ofSeconds(2)) // animations end
        val window = screen.window.decorView
        val picture = Bitmap.createBitmap(window.width, window.height, Bitmap.Config.ARGB_8888)
        window.draw(Canvas(picture))
        val file = File("target/screenshots").apply { mkdirs() }.resolve("$name.png")
        file.outputStream().use { picture.compress(Bitmap.CompressFormat.PNG, 100, it) }
    }
}

private val TIME = Regex("""\d+:\d\d.[AP]M( · )?""")
