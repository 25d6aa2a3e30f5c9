<?xml version="1.0" encoding="utf-8"?>
<LinearLayout xmlns:android="http://schemas.android.com/apk/res/android"
    android:layout_width="match_parent" android:layout_height="wrap_content" android:orientation="vertical"
    android:paddingStart="12dp" android:paddingEnd="12dp" android:paddingTop="1.5dp" android:paddingBottom="1.5dp">
  <TextView android:id="@+id/day" style="@style/Faint" android:layout_gravity="center" android:layout_marginTop="12dp"/>
  <TextView android:id="@+id/first_unread" style="@style/Faint" android:layout_width="match_parent"
      android:layout_marginTop="8dp" android:padding="4dp" android:background="@drawable/field" android:gravity="center"
      android:text="@string/first_unread" android:textColor="@color/accent" android:fontFamily="sans-serif-medium"/>
  <TextView android:id="@+id/event" style="@style/Faint" android:layout_gravity="center" android:gravity="center"
      android:layout_marginTop="6dp" android:paddingStart="24dp" android:paddingEnd="24dp"/>
  <Space android:id="@+id/space" android:layout_width="0dp" android:layout_height="7dp"/>
  <LinearLayout android:id="@+id/line" android:layout_width="match_parent" android:layout_height="wrap_content">
    <LinearLayout android:id="@+id/bubble" android:layout_width="wrap_content" android:layout_height="wrap_content"
        android:orientation="vertical" android:background="@drawable/bubble"
        android:paddingStart="14dp" android:paddingEnd="14dp" android:paddingTop="8dp" android:paddingBottom="7dp">
      <TextView android:id="@+id/writer" style="@style/Faint"
          android:textColor="@color/accent" android:fontFamily="sans-serif-medium"/>
      <!-- The size is fixed, so that the list does not move when a preview arrives. -->
      <ImageView android:id="@+id/picture" android:layout_width="220dp" android:layout_height="150dp"
          android:layout_marginTop="5dp" android:layout_marginBottom="4dp" android:background="@drawable/picture"
          android:scaleType="centerCrop" android:contentDescription="@string/picture"/>
      <ProgressBar android:id="@+id/progress" style="?android:attr/progressBarStyleHorizontal"
          android:layout_width="220dp" android:layout_height="wrap_content"
          android:progressTint="@color/on_accent" android:progressBackgroundTint="@color/on_accent"/>
      <TextView android:id="@+id/text" style="@style/Text" android:textColor="@color/bubble_text"/>
      <TextView android:id="@+id/details" style="@style/Faint" android:layout_gravity="end"
          android:textColor="@color/bubble_details" android:textSize="11sp"/>
    </LinearLayout>
  </LinearLayout>
</LinearLayout>
