/* dlog.hpp, and what C++ programs do with dlog.h. Prints nothing when all is right. */
#include <dlog.hpp>

#include <algorithm>
#include <cstdio>
#include <type_traits>

#define CHECK(condition) \
    static_cast<void>((condition) || std::printf("wrong: line %d\n", __LINE__))

static_assert(std::is_nothrow_move_constructible_v<libdlog::log> &&
              std::is_nothrow_move_assignable_v<libdlog::reader> &&
              std::is_nothrow_destructible_v<libdlog::log> &&
              !std::is_copy_constructible_v<libdlog::log>);

template <class Call> static int code_of(Call call)
{
    try {
        call();
    } catch (const libdlog::error &e) {
        return e.code();
    }
    return DLOG_OK;
}

template <class Records> static std::string values(Records &&records)
{
    std::string all;

    for (const libdlog::record &record : records)
        all += record.value().value_or("-");
    return all;
}

/* Members are destroyed last first: the environment, then the log, then the reader. */
struct store {
    std::optional<libdlog::reader> reader;
    std::optional<libdlog::log> log;
    libdlog::env env{"root"};
};

static void any_order_closes_all()
{
    for (int round = 1; round <= 2; round++) {
        store s;

        s.log.emplace(s.env, "a");
        s.reader.emplace(*s.log);
        CHECK(s.log->append("x") == round - 1);
        CHECK(s.env.list() == std::vector<std::string>{"a"});
    }
}

static void it_moves_and_iterates()
{
    libdlog::log first("letters");
    libdlog::log log = std::move(first);
    libdlog::reader_options named;
    dlog_stats stats;

    CHECK(code_of([&] { first.append("no"); }) == DLOG_E_INVAL);
    CHECK(code_of([] { libdlog::log again("letters"); }) == DLOG_E_BUSY);
    log.append("key", "a");
    log.append({libdlog::record("b"), libdlog::record(), libdlog::record(std::string_view())});
    log.append("c");
    stats.size = sizeof(stats);
    CHECK(::dlog_stats(log.get(), &stats) == DLOG_OK && stats.end_offset == log.end_offset());
    CHECK(values(libdlog::reader(log)) == "ab-c");

    named.name = "n";
    libdlog::reader reader("letters", DLOG_FROM_START, named);
    CHECK(std::count_if(reader.begin(), reader.end(), [](auto &r) { return !r.key(); }) == 4);
    reader.commit(1);
    CHECK(values(reader.backwards()) == "c-ba");
    reader = libdlog::reader(log, DLOG_FROM_END); /* closes the named one */
    reader.wake();
    CHECK(!reader.next(libdlog::forever));
    CHECK(values(libdlog::reader(log, DLOG_FROM_START, named)) == "b-c");
}

static void an_exception_of_a_callback_comes_back()
{
    libdlog::log log("async");
    int64_t later = -1;
    bool is_thrown = false;

    log.append_async(libdlog::record("a"), [](int, int64_t) { throw 7; });
    log.append_async(libdlog::record("b"), [&](int, int64_t offset) { later = offset; });
    try {
        log.close();
    } catch (int) {
        is_thrown = true;
    }
    CHECK(is_thrown && later == 1 && log.get() == nullptr);
    libdlog::log("async").append_async(libdlog::record("c"), [](int, int64_t) { throw 8; });
}

int main()
{
    any_order_closes_all();
    it_moves_and_iterates();
    an_exception_of_a_callback_comes_back();
}
