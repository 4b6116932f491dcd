package io.rafttsdb.storage.head;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.head.Isolation.NotesSince;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.testing.Integration;
import org.junit.jupiter.api.Test;

@Integration
class IsolationTest {

  @Test
  void theFirstNoteOfASeriesCounts() {
    Isolation ring = new Isolation(8);
    ring.note(1, 10, 100, null);
    NotesSince notes = new NotesSince(ring, ring.position(), BudgetScope.unlimited());
    ring.note(2, 20, 200, null);
    assertThat(notes.collect()).isTrue();
    ring.note(2, 21, 201, null);
    ring.note(3, 30, 300, null);
    assertThat(notes.collect()).isTrue();

    assertThat(notes.find(1)).isNegative();
    assertThat(notes.total(notes.find(2))).isEqualTo(20);
    assertThat(notes.newestMs(notes.find(2))).isEqualTo(200);
    assertThat(notes.total(notes.find(3))).isEqualTo(30);
  }

  @Test
  void notesThatMayBeOverwrittenAreNotTrusted() {
    Isolation ring = new Isolation(4);
    NotesSince slow = new NotesSince(ring, 0, BudgetScope.unlimited());
    NotesSince quick = new NotesSince(ring, 0, BudgetScope.unlimited());
    for (int i = 1; i <= 3; i++) {
      ring.note(i, i, i, null);
      assertThat(quick.collect()).isTrue();
    }
    assertThat(slow.collect()).isTrue();

    // The fourth note is written before its position is: then the first one may be gone.
    NotesSince late = new NotesSince(ring, 0, BudgetScope.unlimited());
    ring.note(4, 4, 4, null);
    assertThat(late.collect()).isFalse();
    assertThat(quick.collect()).isTrue();
    assertThat(quick.total(quick.find(4))).isEqualTo(4);
  }

  @Test
  void manySeriesAreKept() {
    Isolation ring = new Isolation(4096);
    NotesSince notes = new NotesSince(ring, 0, BudgetScope.unlimited());
    for (int i = 1; i <= 3000; i++) {
      ring.note(i, i * 2L, i * 3L, null);
    }
    assertThat(notes.collect()).isTrue();

    for (int i = 1; i <= 3000; i++) {
      assertThat(notes.total(notes.find(i))).isEqualTo(i * 2L);
      assertThat(notes.newestMs(notes.find(i))).isEqualTo(i * 3L);
    }
    assertThat(notes.find(3001)).isNegative();
  }

  @Test
  void aRingOfSeveralPagesKeepsAllItsNotesAsItWraps() {
    int capacity = 1 << 14;
    Isolation ring = new Isolation(capacity);
    for (int lap = 0; lap < 3; lap++) {
      NotesSince notes = new NotesSince(ring, ring.position(), BudgetScope.unlimited());
      for (long ref = 1; ref < capacity; ref++) {
        ring.note(ref, ref + lap, 0, null);
      }
      assertThat(notes.collect()).isTrue();
      for (long ref = 1; ref < capacity; ref++) {
        assertThat(notes.total(notes.find(ref))).isEqualTo(ref + lap);
      }
    }
  }
}
