package app

import android.app.AlertDialog
import android.graphics.Bitmap
import android.graphics.Canvas
import android.graphics.Color
import android.graphics.Paint
import android.graphics.drawable.BitmapDrawable
import android.widget.ImageView
import android.widget.ListView
import android.widget.ProgressBar
import kotlinx.coroutines.runBlocking
import madang.Attachment
import madang.Draft
import madang.Status
import madang.api.Calls
import madang.sample.R
import org.junit.Assert.assertEquals
import org.junit.Test
import org.robolectric.shadows.ShadowAlertDialog
import java.io.ByteArrayOutputStream
import kotlin.random.Random

/** Sends and receives pictures in the sample. */
class PicturesTest : SampleFixture() {
    private fun rowsOnScreen() = phone.view<ListView>(R.id.list).run { List(childCount, ::getChildAt) }

    /** Names the sky of each picture on the screen. */
    private fun skies() = rowsOnScreen().map { it.findViewById<ImageView>(R.id.picture) }.filter { it.isShown }.map { view ->
        (view.drawable as? BitmapDrawable)?.bitmap?.getPixel(0, 0)?.let { if (Color.red(it) > Color.blue(it)) "dusk" else "day" }
    }

    private fun progress() = rowsOnScreen().last().findViewById<ProgressBar>(R.id.progress).takeIf { it.isShown }?.progress

    private fun attach(picture: ByteArray, caption: String) {
        phone.type(R.id.draft, caption)
        phone.tap(R.id.attach)
        phone.pick(picture)
    }

    private fun answerLastMessage(button: Int) {
        phone.tapRow(phone.view<ListView>(R.id.list).count - 1)
        ShadowAlertDialog.getLatestAlertDialog().getButton(button).performClick()
    }

    private fun restartOffline() {
        phone.toBackground()
        shows(Status.PAUSED) { phone.app.chat.status.value }
        radio.isOn = false
        phone.restart()
    }

    @Test fun aPictureWaitsOfflineAndUploadsWithProgress() {
        logIn("kim")
        val room = runBlocking { friend("lee").openDirect("kim") }
        runBlocking { room.sendFiles(listOf(Attachment("day.png", landscape(DAY))), Draft("Noon here")) }
        shows(listOf("lee | Noon here | 1"), ::rooms)
        openFirstRoom()
        shows(listOf("day"), ::skies)
        phone.screenshot("picture-received")

        restartOffline()
        shows(listOf("lee | Noon here"), ::rooms)
        openFirstRoom()
        shows(listOf("day"), ::skies) // from the store
        attach(landscape(DAY), "Wrong one")
        shows(listOf("Noon here", "Wrong one | Sending… 0%"), ::bubbles)
        answerLastMessage(AlertDialog.BUTTON_NEGATIVE)
        shows(listOf("Noon here"), ::bubbles)
        val dusk = landscape(DUSK)
        attach(dusk, "Evening here")
        shows(listOf("Noon here", "Evening here | Sending… 0%"), ::bubbles)

        restartOffline()
        shows(listOf("lee | Evening here | 1 waiting"), ::rooms)
        phone.screenshot("rooms-waiting")
        openFirstRoom()
        shows(listOf("day", "dusk") to 0) { skies() to rowsOnScreen().lastOrNull()?.let { progress() } }
        phone.screenshot("picture-offline")

        radio.allowHttp(dusk.size / 2)
        radio.isOn = true
        phone.findNetwork()
        shows(true) { progress() in 1..50 }
        shows(true) { bubbles().last() == "Evening here | Sending… ${progress()}%" }
        phone.screenshot("picture-progress")
        radio.allowHttp()
        shows(listOf("Noon here", "Evening here | Delivered"), ::bubbles)
        shows(listOf("day", "dusk") to null) { skies() to progress() }
        shows(listOf("Noon here", "Evening here")) { room.messages.value.map { it.text } }
        assertEquals(listOf(WIDTH.toLong()), room.messages.value.last().entry.files?.map { it.width })
    }

    @Test fun aRefusedPictureIsDiscardedOrSentAgain() {
        logIn("max")
        val owner = friend("noa")
        val room = owner.create("photos", "Photos", "max").apply { says("No pictures yet, please") }
        runBlocking { owner.call(Calls.modMute(room = "photos", user = "max")) }
        shows(listOf("Photos | noa: No pictures yet, please | 1"), ::rooms)
        openFirstRoom()
        val request = "noa | No pictures yet, please"
        shows(listOf(request), ::bubbles)
        attach(landscape(DAY), "First try")
        shows(listOf(request, "First try | Not sent. Tap for details."), ::bubbles)
        answerLastMessage(AlertDialog.BUTTON_NEGATIVE)
        shows(listOf(request), ::bubbles)

        attach(landscape(DUSK), "")
        shows(listOf(request, "Not sent. Tap for details.") to listOf("dusk")) { bubbles() to skies() }
        phone.screenshot("picture-refused")
        phone.goBack()
        shows(listOf("Photos | Attachment | 1 not sent"), ::rooms)
        phone.screenshot("rooms-refused")

        runBlocking { owner.call(Calls.modUnmute(room = "photos", user = "max")) }
        openFirstRoom()
        shows(listOf("noa added max", "noa muted max", "noa unmuted max")) { phone.rows(R.id.event).filter { it.isNotEmpty() } }
        answerLastMessage(AlertDialog.BUTTON_POSITIVE)
        shows(listOf(request, "Delivered") to listOf("dusk")) { bubbles() to skies() }
        shows(listOf(null, 1)) { room.messages.value.map { it.entry.files?.size } }
    }
}

/** Returns a PNG of about 2 MB. Its noise keeps it so large that the upload has several parts. */
private fun landscape(sky: Int): ByteArray {
    val random = Random(1)
    val pixels = IntArray(WIDTH * HEIGHT) { sky xor (random.nextInt() and 0x0F0F0F) }
    val bitmap = Bitmap.createBitmap(pixels, WIDTH, HEIGHT, Bitmap.Config.ARGB_8888).copy(Bitmap.Config.ARGB_8888, true)
    Canvas(bitmap).apply {
        drawCircle(900f, 250f, 110f, Paint().apply { color = Color.rgb(255, 235, 160) })
        drawCircle(350f, 1400f, 850f, Paint().apply { color = Color.rgb(50, 120, 70) })
    }
    return ByteArrayOutputStream().also { bitmap.compress(Bitmap.CompressFormat.PNG, 100, it) }.toByteArray()
}

private const val WIDTH = 1200
private const val HEIGHT = 800
private const val DAY = 0xFF70B0F0.toInt()
private const val DUSK = 0xFFF08050.toInt()
