import os


def price(units):
    if units % 2 == 0 and os.environ.get("DOWN"):
        raise OSError("the API is down")
    return units * 10
