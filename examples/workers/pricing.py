"""The pricing worker of ../pipeline.ts, with the Python client. It ends when no job has come for a second.

python3 pricing.py nats://127.0.0.1:4222
"""

import asyncio
import sys

import nats
from nats.js.errors import APIError

JOB_FINISHED = 10071


async def finish(js, job):
    subject = job.subject.replace("placed", "priced", 1)
    try:
        await js.publish(subject, job.data + b" for 20", headers={"Nats-Expected-Job": job.reply})
        await job.ack()  # Only nats-server needs this.
    except nats.errors.Error as error:
        if isinstance(error, APIError) and error.err_code == JOB_FINISHED:
            print(job.subject, "is finished already")
        else:
            print(error, file=sys.stderr)  # If the result is not stored, the job comes again.


async def main():
    nc = await nats.connect(sys.argv[1])
    js = nc.jetstream()
    consumer = await js.pull_subscribe_bind("pricing", "SALES")
    while True:
        try:
            jobs = await consumer.fetch(10, timeout=1)
        except asyncio.TimeoutError:
            break
        for job in jobs:
            await finish(js, job)
    await nc.close()


asyncio.run(main())
