// Lets a test declare a function whose body is elsewhere.
