package madang.sample

import android.content.ContentResolver
import android.content.Intent
import android.net.Uri
import android.provider.OpenableColumns
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.withContext
import madang.Attachment
import java.io.FileNotFoundException

/** Opens the system's picker, which needs no permission. */
fun pickPictureIntent(): Intent = Intent(Intent.ACTION_GET_CONTENT).setType("image/*").addCategory(Intent.CATEGORY_OPENABLE)

/** sendFiles copies the content into the store, so the upload does not depend on the temporary access to [uri]. */
suspend fun ContentResolver.attachmentOf(uri: Uri): Attachment {
    val name = withContext(Dispatchers.IO) {
        val cursor = query(uri, arrayOf(OpenableColumns.DISPLAY_NAME), null, null, null)
        cursor?.use { if (it.moveToNext()) it.getString(0) else null }
    }
    return Attachment(name ?: "picture") { openInputStream(uri) ?: throw FileNotFoundException("$uri") }
}
