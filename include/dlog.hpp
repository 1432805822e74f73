#pragma once

/*
 * libdlog for C++17: owners and iterators around dlog.h, which stays the reference.
 *
 *     libdlog::log log("events");
 *     log.append("hello");
 *     for (const libdlog::record &record : libdlog::reader(log))
 *         std::cout << record.offset << ' ' << *record.value() << '\n';
 *
 * Owners     env, log and reader may be destroyed in any order: a log keeps its environment open.
 *            log and reader can be moved, not copied. Calls on one that was moved from or closed
 *            throw DLOG_E_INVAL. get() gives the handle, for the functions that are not wrapped.
 * Errors     A failed call throws libdlog::error. Destructors throw nothing, so call log::close()
 *            to learn whether the last records are durable.
 * Callbacks  An exception from a callback never passes through the library. It is thrown again by
 *            the call that made the callback; for append_async() by the next sync() or close().
 *            Do not destroy a log in one of its own callbacks.
 */
#include <chrono>
#include <cstdint>
#include <exception>
#include <functional>
#include <iterator>
#include <memory>
#include <mutex>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dlog.h"

namespace libdlog {

class error : public std::runtime_error {
public:
    error(int code, const char *report)
        : std::runtime_error(report != nullptr && *report != 0 ? report : dlog_strerror(code)),
          code_(code)
    {
    }

    int code() const noexcept { return code_; } /* enum dlog_err */

private:
    int code_;
};

namespace detail {

inline void check(int code, const char *report = nullptr)
{
    if (code != DLOG_OK)
        throw error(code, report);
}

/* The options of dlog.h, with their defaults set. */
template <class Options, void (*init)(Options *, size_t)> struct defaults : Options {
    defaults() noexcept { init(this, sizeof(Options)); }
};

/* Call open(&options), and throw what it reports. */
template <class Options, class Open> void open_with(Options options, Open open)
{
    char report[1024] = "";

    options.report = report;
    options.report_size = sizeof(report);
    check(open(&options), report);
}

inline std::optional<std::string_view> view(const void *at, size_t size) noexcept
{
    if (at == nullptr)
        return std::nullopt;
    return std::string_view(static_cast<const char *>(at), size);
}

/* An empty view may point nowhere, which the library would take for null. */
inline const char *address(std::string_view bytes) noexcept
{
    return bytes.data() != nullptr ? bytes.data() : "";
}

/* Keeps the first exception of a callback until it can be thrown. */
class caught {
public:
    template <class Call> bool call(Call &&call) noexcept
    {
        try {
            call();
            return true;
        } catch (...) {
            const std::lock_guard<std::mutex> guard(mutex_);

            if (!first_)
                first_ = std::current_exception();
            return false;
        }
    }

    void rethrow()
    {
        const std::lock_guard<std::mutex> guard(mutex_);

        if (first_)
            std::rethrow_exception(std::exchange(first_, nullptr));
    }

private:
    std::mutex mutex_;
    std::exception_ptr first_;
};

} // namespace detail

using env_options = detail::defaults<dlog_env_options, dlog_env_options_init>;
using options = detail::defaults<dlog_options, dlog_options_init>;
using reader_options = detail::defaults<dlog_reader_options, dlog_reader_options_init>;
using compact_options = detail::defaults<dlog_compact_options, dlog_compact_options_init>;

constexpr std::chrono::milliseconds forever(-1);

/* Borrows its bytes. Those of a record that was read last until the reader's next call. */
struct record : dlog_record {
    record() noexcept : dlog_record() {}

    explicit record(std::string_view bytes) noexcept : record()
    {
        dlog_record::value = detail::address(bytes);
        value_size = bytes.size();
    }

    record(std::string_view key_bytes, std::string_view bytes) noexcept : record(bytes)
    {
        dlog_record::key = detail::address(key_bytes);
        key_size = key_bytes.size();
    }

    /* No value: null. */
    std::optional<std::string_view> key() const noexcept
    {
        return detail::view(dlog_record::key, key_size);
    }

    std::optional<std::string_view> value() const noexcept
    {
        return detail::view(dlog_record::value, value_size);
    }
};

/* Copies share one environment, which is closed after the last of them and of its logs. */
class env {
public:
    explicit env(const std::string &path, const dlog_env_options &with = env_options())
    {
        dlog_env *opened = nullptr;

        detail::open_with(with, [&](auto *o) { return dlog_env_open(path.c_str(), o, &opened); });
        env_.reset(opened, dlog_env_close);
    }

    std::vector<std::string> list() const
    {
        struct listing {
            std::vector<std::string> names;
            detail::caught caught;
        } found;
        const auto each = [](void *ctx, const char *name) {
            auto *l = static_cast<listing *>(ctx);

            return l->caught.call([&] { l->names.emplace_back(name); });
        };

        detail::check(dlog_list(get(), each, &found));
        found.caught.rethrow();
        return std::move(found.names);
    }

    void remove(const std::string &name) { detail::check(dlog_delete(get(), name.c_str())); }

    dlog_env *get() const noexcept { return env_.get(); }

private:
    friend class log;
    std::shared_ptr<dlog_env> env_;
};

class log {
public:
    /* The directory is the log. */
    explicit log(const std::string &dir, const dlog_options &with = options())
        : state_(std::make_unique<state>())
    {
        detail::open_with(with, [&](auto *o) { return dlog_open_dir(dir.c_str(), o, &state_->log); });
    }

    log(const env &in, const std::string &name, const dlog_options &with = options())
        : state_(std::make_unique<state>())
    {
        state_->env = in.env_;
        detail::open_with(
            with, [&](auto *o) { return dlog_open(in.get(), name.c_str(), o, &state_->log); });
    }

    /* Each returns the offset of its first record. */
    int64_t append(std::string_view value) { return append(record(value)); }
    int64_t append(std::string_view key, std::string_view value) { return append(record(key, value)); }

    int64_t append(const dlog_record &one)
    {
        int64_t offset = -1;

        detail::check(dlog_append(get(), &one, &offset));
        return offset;
    }

    int64_t append(const std::vector<record> &all)
    {
        static_assert(sizeof(record) == sizeof(dlog_record), "an array of one is one of the other");
        int64_t offset = -1;

        detail::check(dlog_append_batch(get(), all.data(), all.size(), &offset));
        return offset;
    }

    /* done(err, offset) runs on the flusher's thread. */
    int64_t append_async(const dlog_record &one, std::function<void(int, int64_t)> done)
    {
        struct call {
            state *of;
            std::function<void(int, int64_t)> done;
        };
        const auto answer = [](void *ctx, int err, int64_t at) {
            const std::unique_ptr<call> c(static_cast<call *>(ctx));

            c->of->caught.call([&] { c->done(err, at); });
        };
        auto pending = std::make_unique<call>(call{state_.get(), std::move(done)});
        int64_t offset = -1;

        detail::check(dlog_append_async(get(), &one, answer, pending.get(), &offset));
        static_cast<void>(pending.release()); /* the callback's now */
        return offset;
    }

    void flush() { detail::check(dlog_flush(get())); }

    void sync()
    {
        detail::check(dlog_sync(get()));
        state_->caught.rethrow();
    }

    void trim(int64_t offset) { detail::check(dlog_trim(get(), offset)); }
    void set_options(const dlog_options &to) { detail::check(dlog_set_options(get(), &to)); }

    dlog_compacted compact(const dlog_compact_options &with = compact_options())
    {
        dlog_compacted compacted{};

        compacted.size = sizeof(compacted);
        detail::check(dlog_compact(get(), &with, &compacted));
        return compacted;
    }

    dlog_stats stats() const
    {
        dlog_stats now{};

        now.size = sizeof(now);
        detail::check(dlog_stats(get(), &now));
        return now;
    }

    int64_t start_offset() const { return stats().start_offset; }
    int64_t end_offset() const { return stats().end_offset; }

    /* The log is closed also when this throws. */
    void close()
    {
        if (!state_)
            return;
        const int code = dlog_close(state_->log); /* callbacks may still use this object */

        if (code == DLOG_E_INVAL) /* called by one of them: it is still open */
            throw error(code, nullptr);
        const std::unique_ptr<state> closed = std::move(state_);

        closed->log = nullptr;
        detail::check(code);
        closed->caught.rethrow();
    }

    ::dlog *get() const noexcept { return state_ ? state_->log : nullptr; }

private:
    /* On the heap, so that callbacks find it after a move. The log is closed before the rest. */
    struct state {
        std::shared_ptr<dlog_env> env;
        detail::caught caught;
        ::dlog *log = nullptr;

        ~state() { dlog_close(log); }
    };

    std::unique_ptr<state> state_;
};

class reader {
public:
    explicit reader(const log &of, int64_t from = DLOG_FROM_START,
                    const dlog_reader_options &with = reader_options())
    {
        open(with, [&](auto *o, auto **out) { return dlog_reader_open(of.get(), from, o, out); });
    }

    /* Of a log that another process may be writing. */
    explicit reader(const std::string &dir, int64_t from = DLOG_FROM_START,
                    const dlog_reader_options &with = reader_options())
    {
        open(with,
             [&](auto *o, auto **out) { return dlog_reader_open_dir(dir.c_str(), from, o, out); });
    }

    /* No value: none came in time, or wake() was called. */
    std::optional<record> next(std::chrono::milliseconds timeout = std::chrono::milliseconds(0))
    {
        record found;

        return result(dlog_reader_next(get(), timeout.count(), &found), found);
    }

    /* No value: it is at the start. */
    std::optional<record> previous()
    {
        record found;

        return result(dlog_reader_previous(get(), &found), found);
    }

    void seek(int64_t offset) { detail::check(dlog_reader_seek(get(), offset)); }
    void seek_time(int64_t ms) { detail::check(dlog_reader_seek_time(get(), ms)); }
    void seek_last(int64_t count) { detail::check(dlog_reader_seek_last(get(), count)); }

    void commit(int64_t offset = DLOG_HERE, unsigned flags = 0)
    {
        detail::check(dlog_reader_commit(get(), offset, flags));
    }

    int64_t offset() const noexcept { return dlog_reader_offset(get()); }
    void wake() noexcept { dlog_reader_wake(get()); }
    dlog_reader *get() const noexcept { return reader_.get(); }

private:
    /* An input iterator that moves the reader. It ends where next() or previous() gives nothing. */
    template <bool is_backwards> class walk {
    public:
        using iterator_category = std::input_iterator_tag;
        using value_type = record;
        using difference_type = std::ptrdiff_t;
        using pointer = const record *;
        using reference = const record &;

        walk() = default;
        explicit walk(reader *of) : of_(of) { ++*this; }

        reference operator*() const { return *at_; }
        pointer operator->() const { return &*at_; }
        bool operator==(const walk &other) const { return !at_ == !other.at_; }
        bool operator!=(const walk &other) const { return !(*this == other); }
        void operator++(int) { ++*this; }

        walk &operator++()
        {
            at_ = is_backwards ? of_->previous() : of_->next();
            return *this;
        }

    private:
        reader *of_ = nullptr;
        std::optional<record> at_;
    };

    struct reversed {
        reader *of;

        walk<true> begin() const { return walk<true>(of); }
        walk<true> end() const { return {}; }
    };

public:
    /* The records that are there now, without waiting. */
    walk<false> begin() { return walk<false>(this); }
    walk<false> end() { return {}; }

    /* Those before the reader, last first. Not for a temporary, which would be gone by then. */
    reversed backwards() & { return {this}; }

private:
    struct closer {
        void operator()(dlog_reader *opened) const noexcept { dlog_reader_close(opened); }
    };

    template <class Open> void open(const dlog_reader_options &with, Open call)
    {
        dlog_reader *opened = nullptr;

        detail::open_with(with, [&](auto *o) { return call(o, &opened); });
        reader_.reset(opened);
    }

    static std::optional<record> result(int code, const record &found)
    {
        if (code == DLOG_E_END || code == DLOG_E_WOKEN)
            return std::nullopt;
        detail::check(code);
        return found;
    }

    std::unique_ptr<dlog_reader, closer> reader_;
};

} // namespace libdlog
