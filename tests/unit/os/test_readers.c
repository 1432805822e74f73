#include "lib/folder.h"
#include "os/dir.h"
#include "os/file.h"
#include "os/os.h"
#include "os/watch.h"
#include "unit.h"

/* What a reader in another process needs of the real system: names, claims, being woken. */
enum { HOUR_MS = 3600 * 1000 };

struct place {
    char path[256];
    struct os *os;
    struct os_dir *dir;
    struct os_file *file; /* "a" */
};

static void place_open(struct place *p)
{
    assert_true(test_folder_make("readers", p->path, sizeof(p->path)));
    assert_int_equal(os_open(&p->os), E_OK);
    assert_int_equal(os_dir_open(p->os, p->path, false, &p->dir), E_OK);
    assert_int_equal(os_file_open(p->dir, "a", OS_FILE_NEW, &p->file), E_OK);
}

static void place_close(struct place *p)
{
    os_file_unref(p->file);
    os_dir_close(p->dir);
    os_close(p->os);
    assert_true(test_folder_remove(p->path));
}

static void a_file_that_was_replaced_has_lost_its_name(void **state)
{
    struct place p;

    place_open(&p);
    assert_true(os_file_is_named(p.file, p.dir, "a"));
    assert_false(os_file_is_named(p.file, p.dir, "b"));
    assert_int_equal(os_dir_replace_file(p.dir, "a", slice_of_text("new")), E_OK);
    assert_false(os_file_is_named(p.file, p.dir, "a"));
    place_close(&p);
}

static void a_claim_needs_no_right_to_write_and_ends_with_its_file(void **state)
{
    const int64_t far = INT64_C(1) << 32;
    struct os_file *reader;
    struct place p;
    int64_t pos;

    place_open(&p);
    assert_int_equal(os_file_open(p.dir, "a", OS_FILE_READ, &reader), E_OK);
    assert_int_equal(os_file_claim(reader, far), E_OK);
    assert_int_equal(os_file_find_claim(p.file, 0, far + 1, &pos), E_OK);
    assert_int_equal(pos, far);
    assert_int_equal(os_file_find_claim(p.file, 0, far, &pos), E_NOT_FOUND);
    assert_int_equal(os_file_find_claim(p.file, 5, 5, &pos), E_NOT_FOUND);
    assert_int_equal(os_file_find_claim(reader, 0, far + 1, &pos), E_NOT_FOUND); /* its own */
    os_file_unref(reader);
    assert_int_equal(os_file_find_claim(p.file, 0, far + 1, &pos), E_NOT_FOUND);
    place_close(&p);
}

/* A wait that missed its reason would outlast the test. */
static void a_watch_ends_its_wait_for_a_write_or_a_wake(void **state)
{
    struct os_watch *watch;
    struct place p;

    place_open(&p);
    assert_int_equal(os_watch_open(&watch), E_OK);
    assert_true(os_watch_dir(watch, p.path));
    assert_int_equal(os_file_write(p.file, 0, "x", 1), E_OK);
    os_watch_wait(watch, HOUR_MS);
    os_watch_wake(watch);
    os_watch_wait(watch, HOUR_MS);
    os_watch_close(watch);
    place_close(&p);
}

TESTS(test_readers, cmocka_unit_test(a_file_that_was_replaced_has_lost_its_name),
      cmocka_unit_test(a_claim_needs_no_right_to_write_and_ends_with_its_file),
      cmocka_unit_test(a_watch_ends_its_wait_for_a_write_or_a_wake));
