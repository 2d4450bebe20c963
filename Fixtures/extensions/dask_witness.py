"""`dask_operator.py` has kopf load this beside the dask operator's own handlers.

It notes when each handler runs. It also reports the number of workers that the operator has seen in
a cluster's status, where the operator itself writes only a phase.
"""

import functools
import json
import os
import time

import dask_kubernetes.operator.controller  # Importing it registers the operator's handlers.
import kopf


@kopf.on.startup()
async def hurry(settings, **_):
    """By default kopf waits a minute before it runs a failed handler again."""
    settings.execution.default_backoff = 0.5
    settings.networking.error_backoffs = [0.3] * 100
    settings.queueing.error_delays = [0.5] * 100


@kopf.on.field("daskcluster.kubernetes.dask.org", field="spec.worker.replicas")
async def report_replicas(new, patch, **_):
    patch.status["replicas"] = new


def witnessed(handler):
    @functools.wraps(handler)
    async def run(**arguments):
        began = time.monotonic()
        try:
            return await handler(**arguments)
        finally:
            with open(os.environ["HANDLER_LOG"], "a") as log:
                print(json.dumps([began, time.monotonic(), handler.__name__]), file=log)

    return run


# kopf has no public way to wrap the handlers of others; the test pins its version.
for registered in kopf.get_default_registry()._changing.get_all_handlers():
    object.__setattr__(registered, "fn", witnessed(registered.fn))
