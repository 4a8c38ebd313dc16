"""HTTP to the voting site. All voters share one connection: a story makes a thousand requests."""

from http.client import HTTPConnection
from string import punctuation
from urllib.parse import quote, urlencode, urlsplit


class Site:
    """The connection to the voting site. Each voter brings their own cookies."""

    def __init__(self, address, timeout_s):
        self.address = address
        self._connection = HTTPConnection(urlsplit(address).netloc, timeout=timeout_s)

    def close(self):
        self._connection.close()

    def get(self, path, headers):
        """Return a page or file that needs no login."""
        response, body = self._send(path, None, headers)
        assert response.status == 200, f"{path} answers {response.status}"
        return body

    def request(self, path, form, cookies, headers):
        """Get a page or post a form, keep cookies and follow redirects. Return status and text."""
        cookie = "; ".join(f"{name}={value}" for name, value in cookies.items())
        response, body = self._send(path, form, headers | {"Cookie": cookie})
        _update_cookies(cookies, response)
        if response.status == 303:
            return self.request(response.headers["Location"], None, cookies, headers)
        assert response.status < 500, f"{path} answers {response.status}"
        return response.status, body.decode()

    def _send(self, path, form, headers):
        if form is not None:
            headers |= {
                "Origin": self.address,
                "Content-Type": "application/x-www-form-urlencoded",
            }
        method = "GET" if form is None else "POST"
        path = quote(path.replace(" ", "+"), safe=punctuation)  # in the name of an election
        body = urlencode(form, doseq=True) if form else form
        try:
            self._connection.request(method, path, body, headers)
            response = self._connection.getresponse()
        except ConnectionError:  # the server closes an idle connection
            self.close()
            self._connection.request(method, path, body, headers)
            response = self._connection.getresponse()
        return response, response.read()


def _update_cookies(cookies, response):
    for header in response.headers.get_all("Set-Cookie", ()):
        cookie, _, _ = header.partition(";")
        name, _, value = cookie.partition("=")
        if "Max-Age=0" in header:
            cookies.pop(name, None)
        else:
            cookies[name] = value
