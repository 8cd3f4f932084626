{topics: ["orders"], faults: ["disconnect after produce topic=orders attempt=1 times=all"]}
