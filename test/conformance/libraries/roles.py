"""Plays the roles of ../roles.long.test.ts with the Python client. Its arguments are the server's address and a domain."""

import asyncio
import sys

import nats

PATIENCE_S = 30
URL, DOMAIN = sys.argv[1:]


async def publisher(js):
    first = await js.publish("orders.new", b"one")
    second = await (await js.publish_async("orders.new", b"two"))
    print("published", first.seq, second.seq)


async def worker(js):
    [job] = await (await js.pull_subscribe_bind("pack", "ORDERS")).fetch(1, PATIENCE_S)
    await job.in_progress()
    await job.ack_sync(PATIENCE_S)
    [other] = await (await js.pull_subscribe("orders.>", "pack")).fetch(1, PATIENCE_S)
    await other.ack_sync(PATIENCE_S)
    print("worked", job.data.decode(), other.data.decode())


async def reader(js):
    first, last = await js.get_msg("ORDERS", 1), await js.get_last_msg("ORDERS", "orders.new", direct=True)
    print("got", first.data.decode(), last.data.decode())
    ordered = await js.subscribe("orders.>", ordered_consumer=True)
    print("read", *[(await ordered.next_msg(PATIENCE_S)).data.decode() for _ in range(2)])
    await ordered.unsubscribe()
    print("object", len((await (await js.object_store("O")).get("file")).data))


async def bucket_writer(js):
    bucket = await js.key_value("B")
    await bucket.update("a", b"new", await bucket.create("a", b"old"))
    revision = await bucket.put("b", b"")
    await bucket.delete("b")
    await bucket.purge("b")
    print("wrote", revision)


async def bucket_reader(js):
    bucket = await js.key_value("B")
    print("value", (await bucket.get("a")).value.decode(), "of", (await bucket.status()).values)
    print("keys", *await bucket.keys())
    print("history", len(await bucket.history("a")))
    watcher = await bucket.watch("a")
    print("watched", (await watcher.updates(PATIENCE_S)).value.decode())
    await watcher.stop()


async def play(ordinary):
    """Runs a role's ordinary calls, which must cause no error, and then calls that the server must refuse."""
    user = ordinary.__name__.replace("_", "-") + DOMAIN
    complaints = asyncio.Queue()
    nc = await nats.connect(URL, user=user, password="secret", inbox_prefix=f"_INBOX_{user}", error_cb=complaints.put)
    js = nc.jetstream(timeout=PATIENCE_S, domain=DOMAIN or None)
    await ordinary(js)
    await nc.flush()
    assert complaints.empty(), complaints.get_nowait()

    forbidden = [
        js.purge_stream("ORDERS"),
        js.delete_key_value("B"),
        js.update_stream(name="ORDERS", max_msgs=1),
        js.delete_consumer("ORDERS", "pack"),
        js.get_msg("OTHER", 1),
    ]
    for call in forbidden:
        waiting = asyncio.create_task(call)
        assert "permissions violation" in str(await complaints.get())
        waiting.cancel()
    print("refused", len(forbidden))
    await nc.close()


for role in publisher, worker, reader, bucket_writer, bucket_reader:
    asyncio.run(play(role))
