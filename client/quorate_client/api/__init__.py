"""The methods of `AsyncClient`, with one group of calls in each module. `aio.py` combines them."""
