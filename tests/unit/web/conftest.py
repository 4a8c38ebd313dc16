import uvloop


def pytest_asyncio_loop_factories():
    """Run on the web server's own event loop, whose transports differ from asyncio's."""
    return {"uvloop": uvloop.new_event_loop}
