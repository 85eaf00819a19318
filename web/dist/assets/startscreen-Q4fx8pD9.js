
export{r as StartScreen}from"./startscreen-QEkngOYC.js";