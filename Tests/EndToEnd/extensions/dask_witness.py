"""`dask_operator.py` has kopf load this beside the dask operator's own handlers.

It notes when each handler runs. It also reports the number of workers that the operator has seen in
a cluster's status, where the operator itself writes only a phase.
"""

import functools
import json
import os
import time

import kopf
from dask_kubernetes.operator.controller import controller  # This registers its handlers.


@kopf.on.startup()
async def hurry(settings, **_):
    """By default kopf waits a minute before it runs a failed handler again."""
    settings.execution.default_backoff = 0.5
    settings.networking.error_backoffs = [0.3] * 100
    settings.queueing.error_delays = [0.5] * 100


def reporting(handler):
    """Reports the workers as a part of the operator's own handler of their number.

    A handler of its own would lose changes. kopf runs one handler for each event, and then records
    the spec that the last one saw as handled by all of them, also by those that saw an older one."""

    @functools.wraps(handler)
    async def run(**arguments):
        await handler(**arguments)
        arguments["patch"].status["replicas"] = arguments["new"]

    return run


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
    function = registered.fn
    if function is controller.daskcluster_default_worker_group_replica_update:
        function = reporting(function)
    object.__setattr__(registered, "fn", witnessed(function))
